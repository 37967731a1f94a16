package coterie.server.backup;

import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.features.strong.StrongShard;
import coterie.ring.NodeId;
import coterie.server.directory.MetadataLogFile;
import coterie.server.directory.StartException;
import coterie.storage.lmdb.DataDirectory;
import coterie.storage.lmdb.DirectoryCopy;
import coterie.storage.lmdb.DirectorySnapshot;
import coterie.storage.lmdb.LockedDirectory;
import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Makes the data directory of a stopped node readable for {@link BackupReader}, without changing
 * it.
 */
public final class OfflineBackup {
    private OfflineBackup() {}

    /**
     * Writes a backup that names no ring, so that it cannot be restored into a running cluster.
     *
     * @param allowsOutdated whether to read data files that may hold deleted keys
     * @return a description of each shard that may lack keys
     */
    public static List<String> write(
            Path directory, Path file, boolean allowsOutdated, Consumer<String> warnings)
            throws IOException {
        try (LockedDirectory original = LockedDirectory.acquireToCopy(directory, warnings);
                DirectoryCopy copy = new DirectoryCopy(Path.of(file + ".shards"), allowsOutdated)) {
            NodeId node = Objects.requireNonNull(original.node());
            ClusterMetadata metadata = readMetadata(node, original.metadataLogFile());
            DataDirectory shards =
                    copy.open(
                            original,
                            metadata.membership().ring().partitioner(),
                            StrongShard::expiryOfRegister);
            try (DirectorySnapshot snapshot = shards.prepareSnapshot();
                    OutputStream out = new BufferedOutputStream(OwnerOnly.newOutputStream(file))) {
                snapshot.flush();
                BackupFile.Manifest manifest =
                        new BackupFile.Manifest(
                                BackupFile.FORMAT,
                                String.valueOf(original.cluster()),
                                node.value(),
                                snapshot.shardCount(),
                                shards.createdByRelease(),
                                /* ring= */ "",
                                /* takenAtMillis= */ 0,
                                /* verifiedAtMillis= */ 0,
                                /* pause= */ "",
                                /* clusterMillis= */ 0,
                                /* mayVote= */ false,
                                /* purgeTimeMillis= */ 0);
                BackupFile.write(manifest, BootstrapSnapshot.snapshot(metadata, 1), snapshot, out);
            }
            copy.outdatedFiles()
                    .forEach(name -> warnings.accept(describeOutdated(name, allowsOutdated)));
            return copy.incompleteShards();
        }
    }

    private static String describeOutdated(String file, boolean isExported) {
        return file
                + " is outdated or cannot be dated, so "
                + (isExported
                        ? "the export may contain old values, and keys that were deleted"
                        : "its rows are left out; --allow-outdated exports them, including keys that were deleted");
    }

    private static ClusterMetadata readMetadata(NodeId node, DurableFile file) throws IOException {
        try {
            MetadataLogFile.Content log = MetadataLogFile.read(file);
            ClusterMetadata metadata =
                    log == null
                            ? null
                            : StoredLogSummary.of(node, log.state(), new SecureRandom()).state();
            if (metadata == null) {
                throw new IOException(
                        file.path()
                                + " is missing or corrupt; copy the directory, put this file of another member"
                                + " into the copy, and export that");
            }
            return metadata;
        } catch (StartException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
