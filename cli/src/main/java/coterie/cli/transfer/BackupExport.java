package coterie.cli.transfer;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import coterie.cli.records.ExportLine;
import coterie.cli.transfer.ExportIndex.BucketPart;
import coterie.http.ExportDocuments;
import coterie.http.keys.ObjectDocument;
import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import coterie.server.BackupReader;
import coterie.storage.lmdb.NativeCode;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Writes the directory of {@code export-all} from backups. A second run starts over. */
final class BackupExport implements BackupReader.Visitor {

    /**
     * Replaces the cluster's id in the index, so that an export from a live cluster cannot resume
     * this one.
     */
    static final String PLACEHOLDER_CLUSTER_ID = "backups";

    /**
     * Lines are buffered up to this size, because keys of all buckets are interleaved and there may
     * be too many files to keep open.
     */
    private static final int MAX_BUFFERED_BYTES = 8 << 20;

    private final Path directory;
    private final Omissions omissions;
    private final Map<BucketPart, Path> files = new LinkedHashMap<>();
    private final Map<Path, List<byte[]>> buffered = new LinkedHashMap<>();
    private long bufferedBytes;
    private long keyCount;

    BackupExport(Path directory, Omissions omissions) {
        this.directory = directory;
        this.omissions = omissions;
    }

    /** Returns the number of keys. */
    long write(BackupReader backups) throws IOException {
        ClusterMetadata metadata = backups.metadata();
        // A placeholder part marks the export as unfinished until the real parts are known.
        ExportIndex.begin(
                        PLACEHOLDER_CLUSTER_ID, Map.of(), List.of(new BucketPart("unknown", false)))
                .save(directory, 0, null, 0);
        omissions.clear();
        backups.membersWithoutBackup()
                .forEach(id -> omissions.add(Omissions.Kind.MISSING_MEMBER, id));
        Map<String, JsonNode> properties = new TreeMap<>();
        JsonMapper json = new JsonMapper();
        metadata.buckets()
                .forEach((bucket, bucketProperties) -> {
                    properties.put(
                            bucket, json.valueToTree(ExportDocuments.properties(bucketProperties)));
                    reportMissingPartitions(backups, bucketProperties.n(), bucket);
                });
        reportMissingPartitions(backups, BucketProperties.DEFAULT.n(), "all without properties");
        if (metadata.strong().isInUse()) {
            reportMissingPartitions(
                    backups, metadata.strong().replicaCount(), "all with strong keys");
        }
        if (metadata.supports(ClusterVersion.V0_4)) {
            NativeCode.loadZstd(directory);
        }
        backups.read(this);
        flush();
        for (Path file : files.values()) {
            try (FileChannel channel = FileChannel.open(file, WRITE)) {
                channel.force(true);
            }
        }
        ExportIndex.begin(PLACEHOLDER_CLUSTER_ID, properties, List.copyOf(files.keySet()))
                .save(directory, files.size(), null, 0);
        return keyCount;
    }

    private void reportMissingPartitions(
            BackupReader backups, int replicas, String bucketDescription) {
        long partitions = backups.countMissingPartitions(replicas);
        if (partitions > 0) {
            omissions.add(
                    Omissions.Kind.INCOMPLETE_BUCKET,
                    bucketDescription + ": " + partitions + " partitions");
        }
    }

    @Override
    public void onOrdinaryKey(Key key, Siblings siblings) throws IOException {
        add(new BucketPart(key.bucket(), false), ExportDocuments.objectDocument(key, siblings));
    }

    @Override
    public void onStrongKey(Key key, String version, Content content) throws IOException {
        add(new BucketPart(key.bucket(), true), ObjectDocument.toJson(key, version, content));
    }

    @Override
    public void onTable(String name) {
        omissions.add(Omissions.Kind.TABLE, name);
    }

    @Override
    public void onCorruptCopy(Key key, boolean isLost) {
        omissions.add(isLost ? Omissions.Kind.CORRUPT_KEY : Omissions.Kind.CORRUPT_COPY, key);
    }

    private void add(BucketPart part, byte[] document) throws IOException {
        Path file = files.get(part);
        if (file == null) {
            file = Files.write(part.file(directory, files.size()), new byte[0]);
            files.put(part, file);
        }
        byte[] line = ExportLine.fromDocument(document);
        buffered.computeIfAbsent(file, _ -> new ArrayList<>()).add(line);
        bufferedBytes += line.length;
        keyCount++;
        if (bufferedBytes >= MAX_BUFFERED_BYTES) {
            flush();
        }
    }

    private void flush() throws IOException {
        for (Map.Entry<Path, List<byte[]>> lines : buffered.entrySet()) {
            try (OutputStream out =
                    new BufferedOutputStream(Files.newOutputStream(lines.getKey(), APPEND))) {
                for (byte[] line : lines.getValue()) {
                    out.write(line);
                    out.write('\n');
                }
            }
        }
        buffered.clear();
        bufferedBytes = 0;
        omissions.save();
    }
}
