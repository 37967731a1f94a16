package coterie.server.backup;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.paxos.PaxosLog;
import coterie.config.FileProblem;
import coterie.consensus.Snapshot;
import coterie.ring.ClusterId;
import coterie.server.directory.MetadataLogFile;
import coterie.server.migration.OldManifests;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.ShardCopy;
import coterie.storage.lmdb.DirectorySnapshot;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The backup of one node: a ZIP file with a manifest, the cluster metadata and the rows of each
 * shard.
 */
public record BackupFile(
        Path path, Manifest manifest, Snapshot metadataLog, ClusterMetadata metadata) {

    public static final int FORMAT = 1;

    private static final String MANIFEST = "manifest.json";
    private static final String METADATA_LOG = "agreement";
    private static final String SHARD_PREFIX = "shard-";
    private static final JsonMapper JSON =
            JsonMapper.builderWithJackson2Defaults()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                    .build();

    /**
     * The description of a backup. The component names are fields of the stored JSON.
     *
     * @param founded the id that the cluster was given at bootstrap
     * @param release the release that created the node's data directory
     * @param ring a fingerprint of the replica placement
     * @param verifiedAtMillis the node had every write that other replicas had stored by this time;
     *     0 if unknown
     * @param pause the id of the cluster-wide pause in which the snapshot was taken, or empty.
     *     Backups with the same id are one consistent snapshot of the cluster
     * @param clusterMillis the cluster time just before the snapshot, or 0 if the node had none
     * @param mayVote whether the node trusted its strong keys. It does not while its data directory
     *     may be an outdated copy
     * @param purgeTimeMillis when it was taken, in the purge time that the members share
     */
    public record Manifest(
            int format,
            String founded,
            String node,
            int shards,
            int release,
            String ring,
            long takenAtMillis,
            long verifiedAtMillis,
            String pause,
            long clusterMillis,
            boolean mayVote,
            long purgeTimeMillis) {

        static Manifest parse(byte[] json) {
            ObjectNode fields =
                    JSON.readTree(json) instanceof ObjectNode stored
                            ? stored
                            : JSON.createObjectNode();
            OldManifests.addMissingFields(fields);
            return JSON.treeToValue(fields, Manifest.class);
        }
    }

    /** Consumes one ZIP entry, such as the rows of a shard. */
    interface EntryReader {
        void read(InputStream in) throws IOException;
    }

    public static void write(
            Manifest manifest, Snapshot metadataLog, DirectorySnapshot snapshot, OutputStream out)
            throws IOException {
        // Closed only on success: closing writes the ZIP directory,
        // which marks the backup as complete.
        ZipOutputStream zip = new ZipOutputStream(out);
        zip.setLevel(Deflater.BEST_SPEED);
        zip.putNextEntry(new ZipEntry(MANIFEST));
        zip.write(JSON.writeValueAsBytes(manifest));
        zip.putNextEntry(new ZipEntry(METADATA_LOG));
        zip.write(MetadataLogFile.encode(withoutVotes(metadataLog)));
        for (int shard = 0; shard < snapshot.shardCount(); shard++) {
            zip.putNextEntry(new ZipEntry(SHARD_PREFIX + shard));
            snapshot.writeShard(shard, zip);
        }
        zip.close();
    }

    /** A restored node has lost its later Paxos votes, so it must vote under a new incarnation. */
    static MetadataLogFile.Content withoutVotes(Snapshot metadataLog) {
        return new MetadataLogFile.Content(
                new TreeMap<>(), PaxosLog.initialState(metadataLog, new SecureRandom()));
    }

    /** Reads the manifest and the cluster metadata, but not the rows. */
    public static BackupFile open(Path path) throws IOException {
        path.getFileSystem().provider().checkAccess(path, AccessMode.READ);
        if (!Files.isRegularFile(path)) {
            throw new IOException(path + " is not a regular file; use - to read a pipe");
        }
        try {
            byte[] json = readBytes(path, MANIFEST);
            int format = JSON.readTree(json).path("format").asInt(0);
            if (format != FORMAT) {
                throw new IOException(
                        "it has format " + format + ", but this version supports format " + FORMAT);
            }
            Snapshot metadataLog =
                    MetadataLogFile.decode(readBytes(path, METADATA_LOG)).state().snapshot();
            return new BackupFile(
                    path,
                    Manifest.parse(json),
                    metadataLog,
                    StoredMetadata.decode(metadataLog.state().toArray()));
        } catch (IOException | JacksonException | MalformedException e) {
            throw incompleteBackupError(path, e);
        }
    }

    /** Reads all rows, and fails if any are corrupt. */
    public void check() throws IOException {
        try {
            for (int shard = 0; shard < manifest.shards(); shard++) {
                readShard(shard, ShardCopy::check);
            }
        } catch (IOException e) {
            throw incompleteBackupError(path, e);
        }
    }

    /**
     * Reads a backup from a stream up to its end, and fails unless it is complete.
     *
     * @param onRow is called for each row
     */
    public static Manifest check(InputStream stream, Runnable onRow) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(new BufferedInputStream(stream))) {
            // Unlike ZipFile, ZipInputStream verifies the checksum of each entry.
            requireEntry(zip, MANIFEST);
            Manifest manifest = Manifest.parse(zip.readAllBytes());
            requireEntry(zip, METADATA_LOG);
            for (int shard = 0; shard < manifest.shards(); shard++) {
                requireEntry(zip, SHARD_PREFIX + shard);
                ShardCopy.check(zip, onRow);
            }
            zip.closeEntry();
            stream.transferTo(OutputStream.nullOutputStream());
            return manifest;
        } catch (ZipException | EOFException | JacksonException e) {
            throw incompleteBackupError("the response", e);
        }
    }

    private static void requireEntry(ZipInputStream zip, String name) throws IOException {
        ZipEntry entry = zip.getNextEntry();
        if (entry == null || !entry.getName().equals(name)) {
            throw new ZipException(name + " is missing");
        }
    }

    private static IOException incompleteBackupError(Object file, Exception e) {
        String reason =
                switch (e) {
                    case ZipException _, EOFException _ ->
                            "it is truncated, corrupt or another kind of file";
                    case JacksonException _ -> "its manifest is corrupt";
                    case IOException failure -> FileProblem.reason(failure);
                    default -> String.valueOf(e.getMessage());
                };
        return new IOException(file + " is not a complete backup: " + reason, e);
    }

    /**
     * A backup taken during an upgrade may have no cluster id yet, and then matches any cluster.
     */
    boolean mayBelongTo(String expectedClusterId) {
        ClusterId clusterId = metadata.id();
        return clusterId == null || clusterId.value().equals(expectedClusterId);
    }

    void readShard(int shard, EntryReader reader) throws IOException {
        read(path, SHARD_PREFIX + shard, reader);
    }

    ZipEntry shardEntry(ZipFile zip, int shard) throws IOException {
        ZipEntry entry = zip.getEntry(SHARD_PREFIX + shard);
        if (entry == null) {
            throw incompleteBackupError(path, new IOException("it lacks " + SHARD_PREFIX + shard));
        }
        return entry;
    }

    private static byte[] readBytes(Path path, String name) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        read(path, name, in -> in.transferTo(bytes));
        return bytes.toByteArray();
    }

    /** Also verifies the entry's checksum, which ZipFile does not do. */
    private static void read(Path path, String name, EntryReader reader) throws IOException {
        try (ZipFile zip = new ZipFile(path.toFile())) {
            ZipEntry entry = zip.getEntry(name);
            if (entry == null) {
                throw new IOException("it lacks " + name);
            }
            CheckedInputStream in = new CheckedInputStream(zip.getInputStream(entry), new CRC32());
            reader.read(in);
            in.transferTo(OutputStream.nullOutputStream());
            if (in.getChecksum().getValue() != entry.getCrc()) {
                throw new IOException(name + " has a wrong checksum");
            }
        }
    }
}
