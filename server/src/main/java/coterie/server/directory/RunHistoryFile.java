package coterie.server.directory;

import coterie.replication.rollback.RollbackInputs;
import coterie.replication.rollback.RunHistory;
import coterie.server.migration.LegacyPurgeTimes;
import coterie.storage.Mailbox;
import coterie.storage.binary.MalformedException;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code coterie.lives}, in which a node records its own process runs and those of other
 * members, to detect a data directory that was rolled back.
 */
public final class RunHistoryFile {

    private static final Logger LOG = LoggerFactory.getLogger(RunHistoryFile.class);

    private final RollbackInputs rollbackInputs;
    private final FileStateStore store;

    /** This run's part of the {@link RollbackInputs}. */
    public record Start(
            long runId,
            long fileIdentity,
            long directoryId,
            boolean isReadmitted,
            @Nullable Long acceptedCopyId) {}

    /**
     * @param mailbox the first shard's mailbox
     */
    public RunHistoryFile(DurableFile file, Start start, LegacyPurgeTimes legacy, Mailbox mailbox)
            throws StartException {
        this.store = new FileStateStore(file, "the record of member restarts", mailbox);
        RunHistory history = read(file).withEstimatedCurrentAt(legacy.lastPurgeMillis());
        if (legacy.isRealPurge(history)) {
            history =
                    history.withPurges(
                            history.purges().withWatermarkAtLeast(legacy.storedUpToMillis()));
        }
        this.rollbackInputs =
                new RollbackInputs(
                        start.runId,
                        history,
                        start.fileIdentity,
                        store,
                        start.directoryId,
                        start.isReadmitted,
                        start.acceptedCopyId == null ? 0 : start.acceptedCopyId,
                        legacy.storedUpToMillis());
    }

    /**
     * Returns an empty history if the file is missing or corrupt. That is safe: peers report the
     * earlier runs, at the cost of an anti-entropy repair.
     */
    public static RunHistory read(DurableFile file) throws StartException {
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
            throw StartException.unreadable(file, "move the file away", e);
        }
    }

    private static RunHistory warnAndIgnore(String reason) {
        LOG.warn("ignoring coterie.lives in the data directory: {}", reason);
        return RunHistory.NONE;
    }

    public RollbackInputs rollbackInputs() {
        return rollbackInputs;
    }

    public void abandon() {
        store.abandon();
    }
}
