package coterie.server;

import coterie.replication.strong.rollback.RollbackInputs;
import coterie.replication.strong.rollback.RunHistory;
import coterie.storage.Mailbox;
import coterie.storage.binary.MalformedException;
import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The file in which a node records its own lives (process runs) and those of other members. */
final class LivesFile {

    private static final Logger LOG = LoggerFactory.getLogger(LivesFile.class);

    private final RollbackInputs memory;
    private final FileStateStore saved;

    /**
     * @param life a random name for the life that begins
     * @param mailbox of the first shard
     */
    LivesFile(Storage storage, long life, Mailbox mailbox) throws StartException {
        DurableFile file = storage.lives();
        this.saved = new FileStateStore(file, "the record of member restarts", mailbox);
        this.memory = new RollbackInputs(life, find(file), storage.fileIdentity(), saved);
    }

    /** Who remembers nothing is told by the others, which costs a comparison of the replicas. */
    static RunHistory find(DurableFile file) throws StartException {
        try {
            return switch (file.read()) {
                case DurableFile.Sound sound -> {
                    RunHistory found = RunHistory.decode(sound.bytes());
                    yield file.isCopy() ? found.copied() : found;
                }
                case DurableFile.Damaged _ -> nothing("it is corrupt");
                case DurableFile.Absent _ -> RunHistory.NONE;
            };
        } catch (MalformedException e) {
            return nothing(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new StartException(
                    "cannot read coterie.lives in the data directory: " + e.getMessage(), e);
        }
    }

    private static RunHistory nothing(String why) {
        LOG.warn("ignoring coterie.lives in the data directory: {}", why);
        return RunHistory.NONE;
    }

    RollbackInputs memory() {
        return memory;
    }

    void abandon() {
        saved.abandon();
    }
}
