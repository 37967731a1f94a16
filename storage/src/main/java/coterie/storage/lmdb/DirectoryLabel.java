package coterie.storage.lmdb;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import coterie.storage.lmdb.DirectoryRejectedException.Reason;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The identity and format of a data directory, stored in a small human-readable file.
 *
 * @param cluster the cluster that owns the data
 * @param node the node that owns the data
 * @param shards the number of shards, fixed when the directory is created
 * @param directoryId a random id of this directory
 * @param format the version of the directory's layout
 * @param release the number of the release that created the directory, starting at 1
 * @param mayTakeOver whether 0.7.0 or later has created or restored the directory
 */
record DirectoryLabel(
        ClusterId cluster,
        NodeId node,
        ShardMap shards,
        long directoryId,
        int format,
        int release,
        boolean mayTakeOver) {

    static final String FILE_NAME = "coterie.folder";

    /** Ends the message about a label that is corrupt or missing. */
    static final String REMEDY =
            ". Keep the directory: 'coterie export-all --from-data' can still read its keys. Restore the"
                    + " file from a copy of this directory, or move the directory away and start the"
                    + " node with --join, which refills only the keys that other members have";

    /** The newest format that this build reads. */
    static final int LATEST_FORMAT = 12;

    /** The first format whose shards keep the table of checksums. */
    static final int FORMAT_WITH_CHECKSUMS = 6;

    /** The format that a directory keeps while version 0.1.0 may have to open it again. */
    static final int FORMAT_OF_FIRST_RELEASE = 2;

    private static final int CURRENT_RELEASE = 2;

    private static final String TITLE = "coterie data folder";
    private static final String TAKEOVER_LINE = "takeover yes";

    /** Creates the label of a new directory. */
    DirectoryLabel(ClusterId cluster, NodeId node, ShardMap shards, long directoryId) {
        this(cluster, node, shards, directoryId, FORMAT_OF_FIRST_RELEASE, CURRENT_RELEASE, true);
    }

    /**
     * Reads the label of a directory.
     *
     * @throws DirectoryRejectedException if the label is corrupt, or has a newer format than this
     *     build supports
     */
    static DirectoryLabel read(Path directory) throws IOException {
        return parse(
                directory,
                Files.readString(directory.resolve(FILE_NAME), StandardCharsets.ISO_8859_1)
                        .lines()
                        .toList());
    }

    /** Replaces a lost label in a temporary copy, for which only the number of shards matters. */
    static DirectoryLabel placeholder(Path directory) {
        int shards = ShardMap.MAX_SHARDS;
        while (shards > 1
                && !Files.exists(directory.resolve(DataDirectory.SHARD_PREFIX + (shards - 1)))) {
            shards--;
        }
        return new DirectoryLabel(
                new ClusterId("0".repeat(16)),
                new NodeId("unknown"),
                new ShardMap(shards),
                0,
                LATEST_FORMAT,
                CURRENT_RELEASE,
                false);
    }

    static DirectoryLabel parse(Path directory, List<String> lines) throws IOException {
        if (lines.size() < 2
                || !lines.getFirst().equals(TITLE)
                || !lines.getLast().equals(checksum(lines))) {
            throw corruptionError(directory, "has a wrong checksum", null);
        }
        try {
            int format = Integer.parseInt(valueOf(lines, "format"));
            if (format > LATEST_FORMAT) {
                throw new DirectoryRejectedException(
                        Reason.NEWER_FORMAT,
                        directory,
                        "has format "
                                + format
                                + ", but this version supports only formats up to "
                                + LATEST_FORMAT);
            }
            return new DirectoryLabel(
                    new ClusterId(valueOf(lines, "cluster")),
                    new NodeId(valueOf(lines, "node")),
                    new ShardMap(Integer.parseInt(valueOf(lines, "shards"))),
                    Long.parseUnsignedLong(valueOf(lines, "folder"), 16),
                    format,
                    lines.stream().anyMatch(line -> line.startsWith("release "))
                            ? Integer.parseInt(valueOf(lines, "release"))
                            : 1,
                    lines.contains(TAKEOVER_LINE));
        } catch (IllegalArgumentException e) {
            throw corruptionError(directory, "is invalid (" + e.getMessage() + ")", e);
        }
    }

    /**
     * Rewrites the label file if its format is below {@code minFormat}, and returns the current
     * label.
     */
    DirectoryLabel raiseFormat(Path directory, int minFormat) throws IOException {
        if (format >= minFormat) {
            return this;
        }
        write(directory, minFormat);
        return new DirectoryLabel(
                cluster, node, shards, directoryId, minFormat, release, mayTakeOver);
    }

    private static DirectoryRejectedException corruptionError(
            Path directory, String problem, @Nullable Throwable cause) {
        String message = "is corrupt: its file " + FILE_NAME + " " + problem + REMEDY;
        return new DirectoryRejectedException(Reason.CORRUPT, directory, message, cause);
    }

    private static String valueOf(List<String> lines, String name) {
        return lines.stream()
                .filter(line -> line.startsWith(name + " "))
                .findFirst()
                .map(line -> line.substring(name.length() + 1))
                .orElseThrow(() -> new IllegalArgumentException("it has no line '" + name + "'"));
    }

    /**
     * Returns the last line of the file: a checksum of all other lines, including any that future
     * formats add.
     */
    static String checksum(List<String> lines) {
        CRC32C crc = new CRC32C();
        for (String line : lines) {
            if (!line.startsWith("checksum ")) {
                crc.update((line + "\n").getBytes(StandardCharsets.ISO_8859_1));
            }
        }
        return String.format(Locale.ROOT, "checksum %08x", crc.getValue());
    }

    /** Writes the label file atomically. */
    void write(Path directory) throws IOException {
        write(directory, format);
    }

    void write(Path directory, int format) throws IOException {
        List<String> lines =
                new ArrayList<>(
                        List.of(
                                TITLE,
                                "format " + format,
                                "cluster " + cluster,
                                "node " + node,
                                "shards " + shards.shards(),
                                "release " + release,
                                String.format(Locale.ROOT, "folder %016x", directoryId)));
        if (mayTakeOver) {
            lines.add(TAKEOVER_LINE);
        }
        String text = String.join("\n", lines) + "\n" + checksum(lines) + "\n";
        DurableFile.replace(
                directory, FILE_NAME, ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1)));
    }
}
