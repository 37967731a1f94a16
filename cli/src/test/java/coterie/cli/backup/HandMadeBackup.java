package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ResponseJson;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.ManifestJson;
import coterie.cli.transfer.TableDefinition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import tools.jackson.databind.JsonNode;

/** Writes a backup with any lines, including those that no cluster would produce. */
public final class HandMadeBackup {

    /** A table with the partition key {@code p}, and nothing else. */
    static final String PLAIN_TABLE =
            """
            {"KeySchema":[{"AttributeName":"p","KeyType":"HASH"}],
             "AttributeDefinitions":[{"AttributeName":"p","AttributeType":"N"}],
             "BillingModeSummary":{"BillingMode":"PAY_PER_REQUEST"}}\
            """;

    final List<StoredFile> files = new ArrayList<>();
    final List<String> missingMembers = new ArrayList<>();
    final List<String> gaps = new ArrayList<>();

    private final Path directory;
    private final String id = UUID.randomUUID().toString();
    private final SortedMap<String, JsonNode> buckets = new TreeMap<>();
    private final SortedMap<String, TableDefinition> tables = new TreeMap<>();

    public HandMadeBackup(Path directory) {
        this.directory = directory;
    }

    static JsonNode json(String text) {
        return ResponseJson.parse(text.getBytes(UTF_8));
    }

    static String line(String key, String... siblings) {
        return "{\"key\":\"" + key + "\",\"siblings\":[" + String.join(",", siblings) + "]}";
    }

    static String text(String value) {
        return "{\"contentType\":\"text/plain\",\"text\":\"" + value + "\"}";
    }

    static String map(String json) {
        return "{\"contentType\":\"application/vnd.coterie.map+json\",\"json\":" + json + "}";
    }

    /** The keys {@code k0} and so on, whose value is their number. */
    static String[] keys(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> line("k" + i, text(String.valueOf(i))))
                .toArray(String[]::new);
    }

    static String[] items(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> "{\"Item\":{\"p\":{\"N\":\"" + i + "\"}}}")
                .toArray(String[]::new);
    }

    HandMadeBackup properties(String bucket, String json) {
        buckets.put(bucket, json(json));
        return this;
    }

    HandMadeBackup table(String name, String description) {
        return table(
                name, new TableDefinition(json(description), null, json("{}"), new TreeMap<>()));
    }

    HandMadeBackup table(String name, TableDefinition definition) {
        tables.put(name, definition);
        return this;
    }

    HandMadeBackup file(Kind kind, String source, String... lines) throws IOException {
        ByteArrayOutputStream gzipped = new ByteArrayOutputStream();
        for (String line : lines) {
            try (OutputStream member = new GZIPOutputStream(gzipped)) {
                member.write((line + "\n").getBytes(UTF_8));
            }
        }
        byte[] bytes = gzipped.toByteArray();
        String digest = HexFormat.of().formatHex(ManifestJson.sha256().digest(bytes));
        String name = id + "/" + files.size() + ".jsonl.gz";
        files.add(new StoredFile(name, kind, source, bytes.length, lines.length, digest));
        Files.createDirectories(directory.resolve(id));
        Files.write(directory.resolve(name), bytes);
        return this;
    }

    Path path(int file) {
        return directory.resolve(files.get(file).name());
    }

    /** Changes a file's modification time in its gzip header, which only the SHA-256 covers. */
    void alter(int file) throws IOException {
        byte[] bytes = Files.readAllBytes(path(file));
        bytes[4] ^= 1;
        Files.write(path(file), bytes);
    }

    BackupManifest manifest() {
        return new BackupManifest(
                1,
                id,
                "0123456789abcdef",
                "2026-01-05T00:00:00Z",
                missingMembers,
                buckets,
                tables,
                files,
                new BackupManifest.Safeguards(List.of(), 0, false),
                gaps,
                false);
    }

    /** Writes the manifest, and returns the backup's location. */
    public Path finish() throws IOException {
        Files.createDirectories(directory);
        // The manifest has only the fields of 0.4.0.
        String fields =
                new String(manifest().toJson(), UTF_8)
                        .replaceFirst("(?s),\\s*\"safeguards\".*", "");
        Files.write(
                directory.resolve(BackupManifest.NAME),
                ManifestJson.withTrailer(fields.getBytes(UTF_8)));
        return directory;
    }
}
