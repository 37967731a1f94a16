package coterie.server;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import coterie.config.FileProblem;
import coterie.consensus.Snapshot;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.membership.paxos.PaxosLog;
import coterie.ring.ClusterId;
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

/**
 * The backup of one node: a ZIP file with a manifest, the cluster metadata and the rows of each
 * shard.
 */
public record BackupFile(
        Path path, Manifest manifest, Snapshot metadataLog, ClusterMetadata agreed) {

    static final int FORMAT = 1;

    private static final String MANIFEST = "manifest.json";
    private static final String AGREEMENT = "agreement";
    private static final String SHARD = "shard-";
    private static final JsonMapper JSON =
            JsonMapper.builder()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                    .build();

    /**
     * The description of a backup.
     *
     * @param founded the cluster's bootstrap id
     * @param release the release that created the node's data directory
     * @param ring see {@code BackupSource.Horizon}
     * @param verifiedAtMillis the node had every write that other replicas had stored by this time;
     *     0 if unknown
     */
    public record Manifest(
            int format,
            String founded,
            String node,
            int shards,
            int release,
            String ring,
            long takenAtMillis,
            long verifiedAtMillis) {}

    /** Consumes the rows of a shard. */
    interface Rows {
        void read(InputStream in) throws IOException;
    }

    static void write(
            Manifest manifest, Snapshot metadataLog, DirectorySnapshot image, OutputStream out)
            throws IOException {
        // It is closed only when it is whole: the end of a ZIP file says that nothing is missing.
        ZipOutputStream zip = new ZipOutputStream(out);
        zip.setLevel(Deflater.BEST_SPEED);
        zip.putNextEntry(new ZipEntry(MANIFEST));
        zip.write(JSON.writeValueAsBytes(manifest));
        zip.putNextEntry(new ZipEntry(AGREEMENT));
        zip.write(MetadataLogFile.encode(withoutVotes(metadataLog)));
        for (int shard = 0; shard < image.shards(); shard++) {
            zip.putNextEntry(new ZipEntry(SHARD + shard));
            image.write(shard, zip);
        }
        zip.close();
    }

    /**
     * A node that comes from a backup has forgotten how it voted, so it votes under a new
     * incarnation.
     */
    static MetadataLogFile.Content withoutVotes(Snapshot metadataLog) {
        return new MetadataLogFile.Content(
                new TreeMap<>(), PaxosLog.begin(metadataLog, new SecureRandom()));
    }

    /** Reads all but the rows. */
    public static BackupFile open(Path path) throws IOException {
        path.getFileSystem().provider().checkAccess(path, AccessMode.READ);
        if (!Files.isRegularFile(path)) {
            throw new IOException(path + " is not a regular file; use - to read a pipe");
        }
        try {
            byte[] json = bytes(path, MANIFEST);
            int format = JSON.readTree(json).path("format").asInt();
            if (format != FORMAT) {
                throw new IOException(
                        "it has format " + format + ", but this version supports format " + FORMAT);
            }
            Snapshot metadataLog =
                    MetadataLogFile.decode(bytes(path, AGREEMENT)).state().snapshot();
            return new BackupFile(
                    path,
                    JSON.readValue(json, Manifest.class),
                    metadataLog,
                    MetadataCodec.decodeState(metadataLog.state().toArray()));
        } catch (IOException | MalformedException e) {
            throw unusable(path, e);
        }
    }

    /** Reads all rows, and fails where they are not as they were written. */
    public void check() throws IOException {
        try {
            for (int shard = 0; shard < manifest.shards(); shard++) {
                readShard(shard, ShardCopy::check);
            }
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    /** Reads a backup from a stream up to its end, and fails unless it is complete. */
    public static Manifest check(InputStream stream) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(new BufferedInputStream(stream))) {
            // Unlike ZipFile, this class verifies the checksum of each entry.
            requireEntry(zip, MANIFEST);
            Manifest manifest = JSON.readValue(zip.readAllBytes(), Manifest.class);
            requireEntry(zip, AGREEMENT);
            for (int shard = 0; shard < manifest.shards(); shard++) {
                requireEntry(zip, SHARD + shard);
                ShardCopy.check(zip);
            }
            zip.closeEntry();
            stream.transferTo(OutputStream.nullOutputStream());
            return manifest;
        } catch (ZipException | EOFException | JsonProcessingException e) {
            throw unusable("the response", e);
        }
    }

    private static void requireEntry(ZipInputStream zip, String name) throws IOException {
        ZipEntry entry = zip.getNextEntry();
        if (entry == null || !entry.getName().equals(name)) {
            throw new ZipException(name + " is missing");
        }
    }

    private static IOException unusable(Object file, Exception e) {
        String reason =
                switch (e) {
                    case ZipException _, EOFException _ ->
                            "it is truncated, corrupt or another kind of file";
                    case JsonProcessingException _ -> "its manifest is corrupt";
                    case IOException failure -> FileProblem.reason(failure);
                    default -> String.valueOf(e.getMessage());
                };
        return new IOException(file + " is not a complete backup: " + reason, e);
    }

    /** A backup that was taken during an upgrade is from before its cluster had an id. */
    boolean mayBeOf(String cluster) {
        ClusterId own = agreed.id();
        return own == null || own.value().equals(cluster);
    }

    void readShard(int shard, Rows rows) throws IOException {
        read(path, SHARD + shard, rows);
    }

    /** The rows of a shard in the opened file, without a check of their checksum. */
    static InputStream shard(ZipFile zip, int shard) throws IOException {
        return zip.getInputStream(zip.getEntry(SHARD + shard));
    }

    private static byte[] bytes(Path path, String name) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        read(path, name, in -> in.transferTo(bytes));
        return bytes.toByteArray();
    }

    /** The JDK does not look at an entry's checksum by itself. */
    private static void read(Path path, String name, Rows rows) throws IOException {
        try (ZipFile zip = new ZipFile(path.toFile())) {
            ZipEntry entry = zip.getEntry(name);
            if (entry == null) {
                throw new IOException("it lacks " + name);
            }
            CheckedInputStream in = new CheckedInputStream(zip.getInputStream(entry), new CRC32());
            rows.read(in);
            in.transferTo(OutputStream.nullOutputStream());
            if (in.getChecksum().getValue() != entry.getCrc()) {
                throw new IOException(name + " has a wrong checksum");
            }
        }
    }
}
