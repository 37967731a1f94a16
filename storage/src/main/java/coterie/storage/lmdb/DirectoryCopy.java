package coterie.storage.lmdb;

import coterie.ring.Partitioner;
import coterie.storage.core.Salvage;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A temporary copy of a stopped node's shards. Opening a shard writes to its files, so a command
 * that only reads a data directory opens this copy, and leaves the original unchanged.
 */
public final class DirectoryCopy implements AutoCloseable {
    private final Path path;
    private final boolean keepsOutdatedRows;
    private final List<String> incompleteShards = new ArrayList<>();
    private final List<String> outdatedFiles = new ArrayList<>();
    private @Nullable DataDirectory opened;

    /**
     * @param path the place for the copy, which is deleted with all its contents
     * @param keepsOutdatedRows whether to read data files that may be rolled back
     */
    public DirectoryCopy(Path path, boolean keepsOutdatedRows) {
        this.path = path;
        this.keepsOutdatedRows = keepsOutdatedRows;
    }

    /** Copies and opens the shards, and salvages the corrupt ones. */
    public DataDirectory open(
            LockedDirectory original,
            Partitioner partitioner,
            ToLongFunction<byte[]> registerExpiry)
            throws IOException {
        NativeCode.deleteRecursively(path);
        DirectoryLabel label = original.label();
        label.write(OwnerOnly.createDirectory(path));
        int shardCount = label.shards().shards();
        for (int shard = 0; shard < shardCount; shard++) {
            copyShard(original.path(), DataDirectory.SHARD_PREFIX + shard);
        }
        DataDirectory trial = openShards(label, partitioner);
        for (int shard = 0; shard < shardCount; shard++) {
            ShardRecovery recovery = trial.recovery(shard);
            Salvage.Result salvage =
                    recovery.isNeeded()
                            ? recovery.attempt(registerExpiry, false, keepsOutdatedRows)
                            : null;
            if (salvage != null) {
                String name = DataDirectory.SHARD_PREFIX + shard;
                incompleteShards.add(name + " is corrupt");
                if (salvage.mayBeOutdated()) {
                    outdatedFiles.add(name + "/" + LmdbTables.FILE_NAME);
                }
            }
        }
        return openShards(label, partitioner);
    }

    private void copyShard(Path original, String name) throws IOException {
        if (Files.notExists(original.resolve(name))) {
            incompleteShards.add(name + " is missing");
            return;
        }
        Path target = Files.createDirectory(path.resolve(name));
        try (Stream<Path> files = Files.list(original.resolve(name))) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(file.getFileName()));
            }
        }
    }

    private DataDirectory openShards(DirectoryLabel label, Partitioner partitioner)
            throws IOException {
        closeShards();
        DataDirectory directory =
                DataDirectory.open(
                        path,
                        label.cluster(),
                        label.node(),
                        StorageSettings.defaults(1).withReserveBytes(0));
        opened = directory;
        for (int shard = 0; shard < label.shards().shards(); shard++) {
            var _ = directory.openShard(shard, partitioner, Runnable::run);
        }
        return directory;
    }

    /** Describes each shard that may lack keys. */
    public List<String> incompleteShards() {
        return List.copyOf(incompleteShards);
    }

    /** The data files that may be rolled back. */
    public List<String> outdatedFiles() {
        return List.copyOf(outdatedFiles);
    }

    private void closeShards() throws IOException {
        if (opened != null) {
            opened.simulateCrash();
            opened = null;
        }
    }

    @Override
    public void close() throws IOException {
        closeShards();
        NativeCode.deleteRecursively(path);
    }
}
