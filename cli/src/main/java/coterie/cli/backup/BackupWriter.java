package coterie.cli.backup;

import coterie.cli.api.ProblemException;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.VerifyingStream;
import coterie.cli.transfer.BackupLines;
import coterie.cli.transfer.ExportIndex.BucketPart;
import coterie.cli.transfer.TableDefinition;
import coterie.dynamodb.table.Table;
import coterie.http.ExportDocuments;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.server.backup.BackupDefect;
import coterie.server.backup.BackupFile;
import coterie.server.backup.BackupReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/** Merges the backups of a cluster's nodes into one logical copy, and stores it. */
final class BackupWriter implements BackupLines {

    private static final int MAX_PRINTED_NAMES = 3;

    private final BackupUpload upload;
    private final BackupGaps gaps;
    private long corruptCopyCount;

    enum Mode {
        /** Records missing data in the manifest instead of failing. */
        ALLOW_GAPS,
        /** Reads the stored files back before the manifest completes the backup. */
        VERIFY,
        /** Records that the cluster has a root token, which its metadata does not show. */
        ROOT_TOKEN
    }

    BackupWriter(BackupUpload upload, BackupGaps gaps) {
        this.upload = upload;
        this.gaps = gaps;
    }

    /**
     * Stores the files under the id, and then the manifest. A failure deletes the stored files, as
     * far as the store allows.
     *
     * @param work a directory for temporary files, which is left as it was found
     * @throws ProblemException if the copy would have a gap, and none is allowed
     */
    static BackupManifest write(
            String id, List<BackupFile> nodeBackups, BackupStore store, Path work, Mode... modes)
            throws IOException {
        long bytes = BackupReader.sizeBytes(nodeBackups);
        Files.createDirectories(work);
        LongConsumer checking = stoppableProgress("checking the node backups", bytes);
        try (BackupReader reader = BackupReader.open(nodeBackups, work, checking);
                BackupUpload upload = new BackupUpload(id, store, work, BackupUpload.FILE_BYTES)) {
            BackupGaps gaps = new BackupGaps(List.of(modes).contains(Mode.ALLOW_GAPS));
            gaps.addPartitions(reader);
            BackupWriter writer = new BackupWriter(upload, gaps);
            reader.read(writer, stoppableProgress("merging the node backups", bytes));
            if (writer.corruptCopyCount > MAX_PRINTED_NAMES) {
                System.err.println(
                        "coterie: warning: keys with a corrupt copy: " + writer.corruptCopyCount);
            }
            BackupManifest manifest =
                    manifest(
                            id,
                            nodeBackups,
                            reader,
                            upload.finishFiles(),
                            gaps.describe(),
                            List.of(modes).contains(Mode.ROOT_TOKEN));
            if (List.of(modes).contains(Mode.VERIFY)) {
                verify(store, manifest.files());
            }
            upload.commit(manifest.toJson());
            return manifest;
        }
    }

    private static void verify(BackupStore store, List<StoredFile> files) throws IOException {
        LongConsumer progress =
                stoppableProgress("verifying", files.stream().mapToLong(StoredFile::bytes).sum());
        for (StoredFile file : files) {
            try (VerifyingStream in = VerifyingStream.open(store, file, progress)) {
                in.requireIntact();
            }
        }
    }

    private static LongConsumer stoppableProgress(String phase, long total) {
        Progress progress = new Progress(phase, total);
        return amount -> {
            StopSignal.throwIfInterrupted();
            progress.add(amount);
        };
    }

    private static BackupManifest manifest(
            String id,
            List<BackupFile> nodeBackups,
            BackupReader reader,
            List<StoredFile> files,
            List<String> gaps,
            boolean hasRootToken) {
        SortedMap<String, TableDefinition> tables = new TreeMap<>();
        for (Table table : reader.tables()) {
            tables.put(table.name(), TableDefinition.of(table));
        }
        long takenAtMillis =
                nodeBackups.stream()
                        .mapToLong(backup -> backup.manifest().takenAtMillis())
                        .min()
                        .orElseThrow();
        ClusterId cluster = reader.metadata().id();
        return new BackupManifest(
                BackupManifest.FORMAT,
                id,
                cluster == null ? nodeBackups.getFirst().manifest().founded() : cluster.value(),
                Instant.ofEpochMilli(takenAtMillis).toString(),
                reader.membersWithoutBackup().stream().map(NodeId::value).toList(),
                ExportDocuments.allProperties(reader.metadata().buckets()),
                tables,
                files,
                BackupManifest.Safeguards.of(reader.metadata(), hasRootToken),
                gaps,
                !reader.metadata().isSloppyByDefault());
    }

    @Override
    public void onLine(BucketPart part, byte[] line) throws IOException {
        Kind kind = part.table() ? Kind.TABLE : part.strong() ? Kind.STRONG : Kind.ORDINARY;
        upload.add(kind, part.bucket(), line);
    }

    @Override
    public void onDefect(String key, BackupDefect defect) {
        switch (defect) {
            case NO_INTACT_COPY -> gaps.addKey("keys have only corrupt copies", key);
            case TOO_FEW_REPLICAS ->
                    gaps.addKey(
                            "strong keys, or the transactions that hold them, have too few intact replicas",
                            key);
            case CORRUPT_COPY -> {
                if (++corruptCopyCount <= MAX_PRINTED_NAMES) {
                    System.err.println(
                            "coterie: warning: a copy of "
                                    + key
                                    + " is corrupt, so the other replicas were used");
                }
            }
        }
    }
}
