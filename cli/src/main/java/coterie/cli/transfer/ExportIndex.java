package coterie.cli.transfer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.options.KeyParameters;
import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The index of a cluster's export directory, including the progress of the export.
 *
 * @param properties the properties of the buckets that have their own
 * @param lengths the file lengths of the finished parts
 * @param after the last key written to the first unfinished part, or null
 * @param bytes the length of that part's file up to that key
 */
public record ExportIndex(
        String cluster,
        Map<String, JsonNode> properties,
        List<BucketPart> parts,
        List<Long> lengths,
        @Nullable String after,
        long bytes) {

    private static final String FILE_NAME = "export.json";
    private static final ObjectReader READER = new JsonMapper().readerFor(ExportIndex.class);

    /** One file of the export: either the ordinary keys or the strong keys of one bucket. */
    public record BucketPart(String bucket, boolean strong) {
        KeySpacePath space() {
            return strong ? KeySpacePath.STRONG : KeySpacePath.ORDINARY;
        }

        /**
         * Files are numbered, because bucket names are case-sensitive and some file systems are
         * not.
         */
        Path file(Path directory, int index) {
            return directory.resolve(
                    (index + 1) + "-" + KeyParameters.percentEncode(bucket) + ".jsonl");
        }
    }

    /** Returns null if the directory has no index. */
    static @Nullable ExportIndex load(Path directory) throws IOException {
        Path index = directory.resolve(FILE_NAME);
        try {
            return read(Files.readAllBytes(index), index);
        } catch (NoSuchFileException _) {
            return null;
        }
    }

    /** Whether the directory has files that are named like exported buckets. */
    static boolean hasBucketFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.anyMatch(
                    file -> String.valueOf(file.getFileName()).matches("[1-9][0-9]*-.+\\.jsonl"));
        }
    }

    static ExportIndex read(byte[] json, Path index) {
        try {
            ExportIndex export = READER.readValue(json);
            if (export != null && export.isIntact()) {
                return export;
            }
        } catch (IOException _) {
            // Reported below, like valid JSON that is not a valid index.
        }
        throw new ProblemException(
                "bad-request: " + index + " is not an index written by export-all");
    }

    private boolean isIntact() {
        return Stream.of(cluster, properties, parts, lengths).allMatch(Objects::nonNull)
                && lengths.size() <= parts.size()
                && lengths.stream().allMatch(Objects::nonNull)
                && parts.stream().allMatch(part -> part != null && part.bucket() != null);
    }

    public static ExportIndex begin(
            String cluster, Map<String, JsonNode> properties, List<BucketPart> parts) {
        return new ExportIndex(cluster, properties, parts, List.of(), null, 0);
    }

    /**
     * Returns this export with the cluster's current buckets and properties. Progress is reset to
     * the first part whose file is missing or has changed in length.
     */
    ExportIndex resumed(ExportIndex current, Path directory) throws IOException {
        List<BucketPart> allParts =
                Stream.concat(parts.stream(), current.parts.stream()).distinct().toList();
        int intact = countIntactParts(directory);
        return intact == finishedPartCount()
                ? new ExportIndex(cluster, current.properties, allParts, lengths, after, bytes)
                : new ExportIndex(
                        cluster, current.properties, allParts, lengths.subList(0, intact), null, 0);
    }

    private int countIntactParts(Path directory) throws IOException {
        for (int part = 0; part < finishedPartCount(); part++) {
            Path file = file(directory, part);
            if (!Files.exists(file) || Files.size(file) != lengths.get(part)) {
                return part;
            }
        }
        return finishedPartCount();
    }

    /** Saves and returns the index with the given progress. */
    public ExportIndex save(
            Path directory, int completeParts, @Nullable String lastKey, long length)
            throws IOException {
        List<Long> completeLengths =
                new ArrayList<>(lengths.subList(0, Math.min(finishedPartCount(), completeParts)));
        while (completeLengths.size() < completeParts) {
            completeLengths.add(Files.size(file(directory, completeLengths.size())));
        }
        ExportIndex next =
                new ExportIndex(cluster, properties, parts, completeLengths, lastKey, length);
        DurableFile.replace(
                directory, FILE_NAME, ByteBuffer.wrap(new JsonMapper().writeValueAsBytes(next)));
        return next;
    }

    Path file(Path directory, int part) {
        return parts.get(part).file(directory, part);
    }

    boolean isFinished() {
        return finishedPartCount() == parts.size();
    }

    int finishedPartCount() {
        return lengths.size();
    }

    String title(int part) {
        return "["
                + (part + 1)
                + "/"
                + parts.size()
                + "] "
                + (parts.get(part).strong() ? "strong " : "")
                + parts.get(part).bucket();
    }
}
