package coterie.storage.lmdb;

import coterie.storage.lmdb.page.MappedMemory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;

/**
 * Counts a shard's unfinished starts in a file, so that a crash loop leads to a check of the whole
 * shard. Errors of that file are ignored, because a node must start on a full disk.
 */
final class StartCounter {

    static final String FILE_NAME = "access";

    /** After this many unfinished starts in a row, the next one checks everything. */
    static final int MAX_FAILED_STARTS = 3;

    private final Path file;

    StartCounter(Path directory) {
        this.file = directory.resolve(FILE_NAME);
    }

    /** Counts a start, and returns the number of unfinished ones before it. */
    int beginStart() {
        int failedStarts = read();
        write(Math.min(failedStarts + 1, MAX_FAILED_STARTS));
        return failedStarts;
    }

    /**
     * Takes back the count of a start that ended with an error. Only starts that crashed the
     * process should lead to a check of the whole shard.
     */
    void cancelStart(int failedStarts) {
        write(failedStarts);
    }

    /** Whether the next start checks the whole shard. */
    static boolean isSuspect(Path directory) {
        return new StartCounter(directory).read() >= MAX_FAILED_STARTS;
    }

    void onStarted() {
        write(0);
    }

    /** Makes the next start check the whole shard. Thread-safe. */
    void onCorruption() {
        write(MAX_FAILED_STARTS);
    }

    private int read() {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            return Math.max(0, in.read());
        } catch (IOException _) {
            return 0;
        }
    }

    private void write(int count) {
        // Write a whole page. For a partial write, the kernel would first read the page, which
        // fails if its sector is bad.
        byte[] page = new byte[MappedMemory.PAGE_BYTES];
        page[0] = (byte) count;
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.write(page);
        } catch (IOException _) {
            // Ignore the error, so that the shard can start on a full disk. The count only selects
            // how much a start validates.
        }
    }
}
