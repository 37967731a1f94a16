package coterie.storage.lmdb;

import coterie.storage.ShardCorruption;
import coterie.storage.core.Salvage;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.lmdb.file.MarkFile;
import coterie.storage.lmdb.file.SegmentFile;
import coterie.storage.lmdb.file.StorageErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the files of a stopped shard for the next start: it tries to open them, and salvages
 * them if they are corrupt. One thread at a time may use it, and any may ask for the {@link
 * #problem}.
 */
public final class ShardRecovery {

    interface Opener {
        LmdbShard open() throws IOException;
    }

    interface Salvager {
        Salvage.Result salvage(
                ToLongFunction<byte[]> registerExpiry,
                boolean skipsBadSectors,
                boolean keepsOutdatedRows)
                throws IOException;
    }

    private final Path directory;
    private final Opener opener;
    private final Salvager salvager;
    private @Nullable LmdbShard shard;
    private boolean isOnlySuspect;
    private volatile @Nullable ShardCorruption foundOnTrial;
    private volatile @Nullable String obstacle;
    private volatile boolean needsScrub;
    private volatile boolean isRecovered;

    ShardRecovery(Path directory, Opener opener, Salvager salvager) {
        this.directory = directory;
        this.opener = opener;
        this.salvager = salvager;
        this.needsScrub = !Files.notExists(directory.resolve(FileSalvage.UNSCRUBBED_NAME));
    }

    /**
     * Throws if the shard needs a check of all rows, so that the node starts with a placeholder.
     * The check could take longer than an orchestrator's start-up probe allows, so it is left to
     * {@link #attempt}.
     */
    void deferLongCheck() {
        isOnlySuspect = StartCounter.isSuspect(directory);
        if (isOnlySuspect) {
            throw new CorruptShardException(
                    "this is suspected after an earlier run, so all rows are being checked");
        }
    }

    /** Sets the running shard, or its placeholder. */
    void watch(LmdbShard opened) {
        shard = opened;
    }

    private LmdbShard shard() {
        return Objects.requireNonNull(shard);
    }

    public boolean isNeeded() {
        return shard().engine().isStopped() && !isRecovered;
    }

    /** Whether the shard will run again at the next start. */
    public boolean isRecovered() {
        return isRecovered;
    }

    /**
     * Closes the stopped shard, and recovers its files. Blocks, and can be interrupted.
     *
     * @param isLasting whether so many attempts have failed that read errors count as bad sectors,
     *     and no longer as temporary
     * @throws IOException with a message for the operator, if it must be tried again
     */
    public void attempt(ToLongFunction<byte[]> registerExpiry, boolean isLasting)
            throws IOException {
        var _ = attempt(registerExpiry, isLasting, false);
    }

    /** Returns null if no salvage was needed. */
    Salvage.@Nullable Result attempt(
            ToLongFunction<byte[]> registerExpiry, boolean isLasting, boolean keepsOutdatedRows)
            throws IOException {
        try {
            Salvage.Result result = null;
            shard().close();
            if (isLasting) {
                new MarkFile(directory).deleteIfUnreadable();
            }
            if (isKnownToBeCorrupt() || !opensOnTrial(isLasting)) {
                obstacle = null;
                result = salvager.salvage(registerExpiry, isLasting, keepsOutdatedRows);
            }
            obstacle = null;
            isRecovered = true;
            return result;
        } catch (IOException | RuntimeException e) {
            obstacle = StorageErrors.explain(e);
            throw new IOException(obstacle, e);
        }
    }

    private @Nullable ShardCorruption corruption() {
        return foundOnTrial == null ? shard().engine().corruption() : foundOnTrial;
    }

    private boolean isKnownToBeCorrupt() {
        ShardCorruption corruption = corruption();
        return corruption != null && !corruption.isReadError() && !isOnlySuspect;
    }

    /**
     * Opens and closes the shard, and returns false if it must be salvaged. The trial also writes
     * to the tables and the log. Otherwise a disk that fails only writes would pass, and the node
     * would restart just to stop the shard again.
     */
    private boolean opensOnTrial(boolean isLasting) throws IOException {
        try {
            LmdbShard trial = opener.open();
            trial.close();
            trial.requireIntact();
            SegmentFile.requireWritable(directory);
            return true;
        } catch (CorruptShardException e) {
            isOnlySuspect = false;
            foundOnTrial = new ShardCorruption(String.valueOf(e.getMessage()), e.isReadError());
            if (e.isReadError() && !isLasting) {
                throw e;
            }
            return false;
        }
    }

    /** Whether the shard runs, and has corrupt rows from a salvage that no scrub has found yet. */
    public boolean needsScrub() {
        return needsScrub && !shard().engine().isStopped();
    }

    public void onScrubbed() {
        needsScrub = false;
        // Ignore a failure. If the file remains, the next start only scrubs the shard again.
        boolean _ = directory.resolve(FileSalvage.UNSCRUBBED_NAME).toFile().delete();
    }

    /** Describes the shard's corruption and what its recovery waits for, or returns null. */
    public @Nullable String problem() {
        ShardCorruption corruption = corruption();
        if (corruption == null) {
            return needsScrub ? "it is salvaged, and a scrub is finding its corrupt rows" : null;
        }
        String waitsFor = obstacle;
        return corruption.problem()
                + (waitsFor == null || corruption.problem().endsWith(waitsFor)
                        ? ""
                        : "; " + waitsFor);
    }
}
