package coterie.server.directory;

import coterie.cluster.environment.StateStore;
import coterie.config.FileProblem;
import coterie.storage.Mailbox;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Persists a small piece of node state in its own file, without blocking the event loops. */
public final class FileStateStore implements StateStore {

    private static final Logger LOG = LoggerFactory.getLogger(FileStateStore.class);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    /**
     * Not virtual threads: in JDK 25, those that wait for a class to be initialized can occupy all
     * carrier threads, and deadlock.
     */
    private static final ThreadFactory WRITERS =
            Thread.ofPlatform().daemon().name("saved-state").factory();

    private final DurableFile file;
    private final String description;
    private final Mailbox mailbox;
    private volatile boolean abandoned;

    /**
     * @param description names the file's content in log messages
     * @param mailbox runs the callback once a state is durable
     */
    public FileStateStore(DurableFile file, String description, Mailbox mailbox) {
        this.file = file;
        this.description = description;
        this.mailbox = mailbox;
    }

    @Override
    public void save(byte[] state, Runnable onDurable) {
        saveAfter(() -> {}, state, onDurable);
    }

    /** A write to another file that is safe to retry. */
    public interface Write {
        void run() throws IOException;
    }

    /** Saves the state once the other write has succeeded. Neither blocks the caller. */
    void saveAfter(Write precedingWrite, byte[] state, Runnable onDurable) {
        WRITERS.newThread(() -> write(precedingWrite, state, onDurable)).start();
    }

    /**
     * Retries until a full or failing disk recovers. Warns only once, because log output may be
     * what fills the disk.
     */
    private void write(Write precedingWrite, byte[] state, Runnable onDurable) {
        boolean hasFailed = false;
        while (!abandoned) {
            try {
                if (writeOnce(precedingWrite, state)) {
                    if (hasFailed) {
                        LOG.info("{} has now been written", description);
                    }
                    mailbox.post(onDurable);
                    return;
                }
            } catch (IOException e) {
                if (!hasFailed) {
                    LOG.warn(
                            "{} cannot be written yet; retrying every second: {}",
                            description,
                            FileProblem.reason(e));
                }
                hasFailed = true;
                LockSupport.parkNanos(RETRY_PAUSE.toNanos());
            }
        }
    }

    private synchronized boolean writeOnce(Write precedingWrite, byte[] state) throws IOException {
        if (!abandoned) {
            precedingWrite.run();
            file.write(state);
        }
        return !abandoned;
    }

    /** Guarantees that nothing is written after this method returns. */
    public synchronized void abandon() {
        abandoned = true;
    }
}
