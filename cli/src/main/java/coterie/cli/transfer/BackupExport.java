package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.cli.api.AnonymousAccess;
import coterie.cli.records.LineBuffer;
import coterie.cli.transfer.ExportIndex.BucketPart;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.http.ExportDocuments;
import coterie.ring.NodeId;
import coterie.server.backup.BackupDefect;
import coterie.server.backup.BackupReader;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Writes the directory of {@code export-all} from backups. A second run starts over. */
final class BackupExport implements BackupLines {

    /**
     * Replaces the cluster's id in the index, so that an export from a live cluster cannot resume
     * this one.
     */
    static final String PLACEHOLDER_CLUSTER_ID = "backups";

    private final Path directory;
    private final Omissions omissions;
    private final Map<BucketPart, Path> files = new LinkedHashMap<>();
    private final LineBuffer lines = new LineBuffer(file -> file);
    private long keyCount;

    BackupExport(Path directory, Omissions omissions) {
        this.directory = directory;
        this.omissions = omissions;
    }

    /** Returns the number of keys. */
    long write(BackupReader backups) throws IOException {
        return write(backups, backups.membersWithoutBackup(), backups.incompleteBuckets());
    }

    /** Reports the given gaps, for a source that is not meant to cover the cluster. */
    long write(BackupReader backups, Set<NodeId> missingMembers, List<String> incompleteBuckets)
            throws IOException {
        // A placeholder part marks the export as unfinished until the real parts are known.
        ExportIndex.begin(
                        PLACEHOLDER_CLUSTER_ID, Map.of(), List.of(new BucketPart("unknown", false)))
                .save(directory, 0, null, 0);
        omissions.clear();
        missingMembers.forEach(id -> omissions.add(Omissions.Kind.MISSING_MEMBER, id));
        backups.lostRanges().forEach(range -> omissions.add(Omissions.Kind.LOST_RANGE, range));
        incompleteBuckets.forEach(
                bucket -> omissions.add(Omissions.Kind.INCOMPLETE_BUCKET, bucket));
        backups.unconfirmedPartitions()
                .forEach(partition ->
                        omissions.add(Omissions.Kind.UNCONFIRMED_PARTITION, partition));
        Map<String, TableDefinition> tables = new TreeMap<>();
        backups.tables().forEach(table -> tables.put(table.name(), TableDefinition.of(table)));
        backups.read(this, _ -> {});
        for (String table : tables.keySet()) {
            if (!files.containsKey(BucketPart.ofTable(table))) {
                lines.add(fileOf(BucketPart.ofTable(table)), TableExport.NO_ITEMS.getBytes(UTF_8));
            }
        }
        lines.flush();
        omissions.save();
        for (Path file : files.values()) {
            try (FileChannel channel = FileChannel.open(file, WRITE)) {
                channel.force(true);
            }
        }
        ExportIndex.begin(
                        PLACEHOLDER_CLUSTER_ID,
                        ExportDocuments.allProperties(backups.metadata().buckets()),
                        tables,
                        backups.metadata().strong().fencingFloor(),
                        !backups.metadata().isSloppyByDefault(),
                        anonymousAccess(backups.metadata().credentials()),
                        files.keySet())
                .save(directory, files.size(), null, 0);
        return keyCount;
    }

    @Override
    public void onLine(BucketPart part, byte[] line) throws IOException {
        lines.add(fileOf(part), line);
        keyCount += part.table() ? 0 : 1;
    }

    @Override
    public void onDefect(String key, BackupDefect defect) {
        omissions.add(
                switch (defect) {
                    case CORRUPT_COPY -> Omissions.Kind.CORRUPT_COPY;
                    case NO_INTACT_COPY -> Omissions.Kind.CORRUPT_KEY;
                    case TOO_FEW_REPLICAS -> Omissions.Kind.UNCONFIRMED_KEY;
                },
                key);
    }

    private Path fileOf(BucketPart part) throws IOException {
        Path file = files.get(part);
        if (file == null) {
            file = part.file(directory, files.size());
            OwnerOnly.createDirectory(file.resolveSibling(""));
            OwnerOnly.newOutputStream(file).close();
            files.put(part, file);
        }
        return file;
    }

    /** Null without access tokens, because a node backup does not show a root token. */
    private static @Nullable AnonymousAccess anonymousAccess(Map<String, Credential> credentials) {
        if (credentials.isEmpty()) {
            return null;
        }
        Credential anonymous = credentials.get(Credential.ANONYMOUS);
        List<Grant> grants = anonymous == null ? List.of() : anonymous.grants();
        return new AnonymousAccess(grants.stream().map(Grant::toString).toList());
    }
}
