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
final class RunHistoryFile {

    private static final Logger LOG = LoggerFactory.getLogger(RunHistoryFile.class);

    private final RollbackInputs rollbackInputs;
    private final FileStateStore store;

    /**
     * @param runId a random name for the life that begins
     * @param mailbox of the first shard
     */
    RunHistoryFile(Storage storage, long runId, Mailbox mailbox) throws StartException {
        DurableFile file = storage.runHistoryFile();
        this.store = new FileStateStore(file, "the record of member restarts", mailbox);
        this.rollbackInputs = new RollbackInputs(runId, read(file), storage.fileIdentity(), store);
    }

    /** Who remembers nothing is told by the others, which costs a comparison of the replicas. */
    static RunHistory read(DurableFile file) throws StartException {
        try {
            return switch (file.read()) {
                case DurableFile.Intact content -> {
                    RunHistory history = RunHistory.decode(content.bytes());
                    yield file.isCopy() ? history.markedAsCopy() : history;
                }
                case DurableFile.Corrupt _ -> warnAndIgnore("it is corrupt");
                case DurableFile.Absent _ -> RunHistory.NONE;
            };
        } catch (MalformedException e) {
            return warnAndIgnore(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new StartException(
                    "cannot read coterie.lives in the data directory: " + e.getMessage(), e);
        }
    }

    private static RunHistory warnAndIgnore(String reason) {
        LOG.warn("ignoring coterie.lives in the data directory: {}", reason);
        return RunHistory.NONE;
    }

    RollbackInputs rollbackInputs() {
        return rollbackInputs;
    }

    void abandon() {
        store.abandon();
    }
}
