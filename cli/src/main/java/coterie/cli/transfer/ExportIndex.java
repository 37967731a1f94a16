package coterie.cli.transfer;

import com.fasterxml.jackson.annotation.JsonInclude;
import coterie.cli.api.AnonymousAccess;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.options.KeyParameters;
import coterie.cluster.metadata.Grant;
import coterie.features.strong.lock.FencingFloor;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The index of a cluster's export directory, including the progress of the export.
 *
 * @param properties the properties of the buckets that have their own
 * @param tables the DynamoDB tables; the file omits the field if there are none
 * @param fencingFloor the source's fencing floor, which an import must exceed
 * @param strictByDefault whether a sloppy quorum among the properties was a choice
 * @param anonymousRoles what the source allowed without an access token, or null if unknown
 * @param lengths the file lengths of the finished parts
 * @param after the last key written to the first unfinished part, or null
 * @param bytes the length of that part's file up to that key
 */
public record ExportIndex(
        String cluster,
        Map<String, JsonNode> properties,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, TableDefinition> tables,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long fencingFloor,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean strictByDefault,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> anonymousRoles,
        List<BucketPart> parts,
        List<Long> lengths,
        @Nullable String after,
        long bytes) {

    /** The subdirectory for items, so that {@code *.jsonl} matches only files of keys. */
    static final String TABLES = "tables";

    static final String FILE_NAME = "export.json";
    private static final JsonMapper JSON = JsonMapper.builderWithJackson2Defaults().build();

    /** Keeps the name of a file within the limit of common file systems. */
    private static final int MAX_STEM_LENGTH = 255 - ".jsonl".length();

    public ExportIndex {
        tables = Objects.requireNonNullElse(tables, Map.of());
    }

    /** One file of the export: the ordinary or the strong keys of a bucket, or a table's items. */
    public record BucketPart(
            String bucket,
            boolean strong,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean table) {

        public BucketPart(String bucket, boolean strong) {
            this(bucket, strong, false);
        }

        static BucketPart ofTable(String name) {
            return new BucketPart(name, false, true);
        }

        KeySpacePath space() {
            return strong ? KeySpacePath.STRONG : KeySpacePath.ORDINARY;
        }

        /**
         * Files are numbered, because bucket names are case-sensitive and some file systems are
         * not.
         */
        Path file(Path directory, int index) {
            String stem = (index + 1) + "-" + KeyParameters.percentEncode(bucket);
            return (table ? directory.resolve(TABLES) : directory)
                    .resolve(
                            stem.substring(0, Math.min(stem.length(), MAX_STEM_LENGTH)) + ".jsonl");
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

    /** Whether the directory has files that are named like exported buckets or tables. */
    static boolean hasBucketFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return (Files.isDirectory(directory.resolve(TABLES))
                            && hasBucketFiles(directory.resolve(TABLES)))
                    || files.anyMatch(file ->
                            String.valueOf(file.getFileName()).matches("[1-9][0-9]*-.+\\.jsonl"));
        }
    }

    static ExportIndex read(byte[] json, Path index) {
        try {
            ExportIndex export = JSON.readValue(json, ExportIndex.class);
            if (export != null && export.isIntact()) {
                return export;
            }
        } catch (JacksonException _) {
            // Reported below, like valid JSON that is not a valid index.
        }
        throw new ProblemException(
                "bad-request: " + index + " is not an index written by export-all");
    }

    private boolean isIntact() {
        return Stream.of(cluster, properties, parts, lengths).allMatch(Objects::nonNull)
                && fencingFloor >= 0
                && fencingFloor <= FencingFloor.MAX
                && (anonymousRoles == null || anonymousRoles.stream().allMatch(ExportIndex::isRole))
                && lengths.size() <= parts.size()
                && lengths.stream().allMatch(Objects::nonNull)
                && parts.stream().allMatch(part -> part != null && part.bucket() != null)
                && parts.stream()
                        .allMatch(part -> !part.table() || tables.containsKey(part.bucket()))
                && tables.values().stream()
                        .allMatch(table ->
                                table != null
                                        && Stream.of(
                                                        table.description(),
                                                        table.tags(),
                                                        table.options())
                                                .allMatch(Objects::nonNull));
    }

    private static boolean isRole(@Nullable String text) {
        try {
            var _ = Grant.parse(String.valueOf(text));
            return true;
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    /** Returns a new export of these parts, and of one for each table that has none. */
    public static ExportIndex begin(
            String cluster,
            Map<String, JsonNode> properties,
            Map<String, TableDefinition> tables,
            long fencingFloor,
            boolean isStrictByDefault,
            @Nullable AnonymousAccess anonymous,
            Collection<BucketPart> parts) {
        return new ExportIndex(
                cluster,
                properties,
                tables,
                fencingFloor,
                isStrictByDefault,
                anonymous == null ? null : anonymous.roles(),
                Stream.concat(parts.stream(), tables.keySet().stream().map(BucketPart::ofTable))
                        .distinct()
                        .toList(),
                List.of(),
                null,
                0);
    }

    public static ExportIndex begin(
            String cluster, Map<String, JsonNode> properties, List<BucketPart> parts) {
        return begin(cluster, properties, Map.of(), 0, false, null, parts);
    }

    /** Whether a finished part is a table. The file of one that was left out has no bytes. */
    boolean hasTableAt(int part) {
        return parts.get(part).table() && lengths.get(part) > 0;
    }

    /**
     * Returns this export with the cluster's current buckets, properties and tables. Progress is
     * reset to the first part whose file is missing or has changed in length, or whose table was
     * replaced.
     */
    ExportIndex resumed(ExportIndex current, Path directory) throws IOException {
        List<BucketPart> allParts =
                Stream.concat(parts.stream(), current.parts.stream()).distinct().toList();
        Map<String, TableDefinition> allTables = new TreeMap<>(tables);
        allTables.putAll(current.tables);
        int unchanged =
                (int) parts.stream().takeWhile(part -> !isReplacedIn(current, part)).count();
        int intact = Math.min(unchanged, countIntactParts(directory));
        boolean continuesPart = intact == finishedPartCount() && intact < unchanged;
        return new ExportIndex(
                cluster,
                current.properties,
                allTables,
                current.fencingFloor,
                current.strictByDefault,
                current.anonymousRoles,
                allParts,
                lengths.subList(0, intact),
                continuesPart ? after : null,
                continuesPart ? bytes : 0);
    }

    private boolean isReplacedIn(ExportIndex current, BucketPart part) {
        TableDefinition before = tables.get(part.bucket());
        TableDefinition now = current.tables.get(part.bucket());
        return part.table() && before != null && now != null && !before.id().equals(now.id());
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
        // The index must not survive a power loss without the new files that it covers.
        DurableFile.syncDirectory(directory);
        if (Files.isDirectory(directory.resolve(TABLES))) {
            DurableFile.syncDirectory(directory.resolve(TABLES));
        }
        ExportIndex next =
                new ExportIndex(
                        cluster,
                        properties,
                        tables,
                        fencingFloor,
                        strictByDefault,
                        anonymousRoles,
                        parts,
                        completeLengths,
                        lastKey,
                        length);
        DurableFile.replace(directory, FILE_NAME, ByteBuffer.wrap(JSON.writeValueAsBytes(next)));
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
                + (parts.get(part).table() ? "table " : "")
                + parts.get(part).bucket();
    }
}
