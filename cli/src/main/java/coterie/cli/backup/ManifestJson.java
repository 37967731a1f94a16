package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.cli.api.ApiClient;
import coterie.replication.api.BucketProperties;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Encodes and decodes a {@link BackupManifest}. The last field, {@code sha256}, is the digest of
 * all bytes before the comma that precedes it.
 */
final class ManifestJson {

    /** Enough for hundreds of thousands of files. */
    static final int MAX_BYTES = 128 << 20;

    private static final int TRAILER_BYTES = trailer(new byte[0]).length;

    /** Excludes absolute names, and names that mean another file on some operating system. */
    private static final Pattern INVALID_FILE_NAME =
            Pattern.compile("(^|/)\\.{0,2}(/|\\z)|[\\\\:\\p{Cntrl}]");

    private static final JsonMapper MAPPER =
            JsonMapper.builder()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                    .build();

    /** Says that the gaps include the buckets that have fewer than n − w + 1 replicas. */
    private static final String CHECKS_QUORUMS = "checksQuorums";

    private ManifestJson() {}

    static byte[] write(BackupManifest manifest) {
        try {
            ObjectNode fields = MAPPER.<ObjectNode>valueToTree(manifest).put(CHECKS_QUORUMS, true);
            String json = MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(fields);
            return withTrailer(
                    json.substring(0, json.length() - 1).stripTrailing().getBytes(UTF_8));
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Completes a JSON object that lacks its closing brace. */
    static byte[] withTrailer(byte[] fields) {
        byte[] json = Arrays.copyOf(fields, fields.length + TRAILER_BYTES);
        System.arraycopy(trailer(fields), 0, json, fields.length, TRAILER_BYTES);
        return json;
    }

    private static byte[] trailer(byte[] fields) {
        String digest = HexFormat.of().formatHex(sha256().digest(fields));
        return (",\n  \"sha256\" : \"" + digest + "\"\n}\n").getBytes(UTF_8);
    }

    static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    static BackupManifest read(BackupStore store) throws IOException {
        String name = store.describe(BackupManifest.NAME);
        try (InputStream in = store.open(BackupManifest.NAME)) {
            return parse(in.readNBytes(MAX_BYTES), name);
        } catch (NoSuchFileException e) {
            throw new IOException(
                    name + " is missing: there is no backup at this location, or it did not finish",
                    e);
        } catch (JsonProcessingException e) {
            throw new IOException(name + " is truncated, or is not the manifest of a backup", e);
        }
    }

    private static BackupManifest parse(byte[] json, String name) throws IOException {
        JsonNode tree = MAPPER.readTree(json);
        // A newer format may have another kind of checksum.
        if (tree.path("format").asInt() > BackupManifest.FORMAT_WITH_GAPS) {
            throw new IOException(
                    "%s has format %s, but this version reads up to format %s; use a newer version"
                            .formatted(name, tree.path("format"), BackupManifest.FORMAT_WITH_GAPS));
        }
        byte[] fields = Arrays.copyOf(json, Math.max(0, json.length - TRAILER_BYTES));
        if (!Arrays.equals(json, withTrailer(fields))) {
            throw new IOException(name + " is truncated or altered: its checksum does not match");
        }
        if (tree instanceof ObjectNode object && !object.has("safeguards")) {
            object.putNull("safeguards");
        }
        if (tree.path("safeguards") instanceof ObjectNode object && !object.has("rootToken")) {
            object.put("rootToken", false);
        }
        // Version 0.4.0 stored no backup with gaps.
        if (tree instanceof ObjectNode object && !object.hasNonNull("gaps")) {
            object.putArray("gaps");
        }
        if (tree instanceof ObjectNode object && !object.has("strictByDefault")) {
            object.put("strictByDefault", false);
        }
        BackupManifest manifest = MAPPER.treeToValue(tree, BackupManifest.class);
        if (manifest.format() < BackupManifest.FORMAT || !isComplete(manifest)) {
            throw new IOException(name + " is not the manifest of a backup");
        }
        requireValidFiles(manifest, name);
        return tree.has(CHECKS_QUORUMS) ? manifest : withQuorumGaps(manifest);
    }

    /**
     * Until 0.9.0, one replica of each key made a backup complete. The manifest has no ring, so any
     * w missing members may have been the ones that acknowledged a write.
     */
    private static BackupManifest withQuorumGaps(BackupManifest manifest) {
        Map<String, JsonNode> buckets = new LinkedHashMap<>(manifest.buckets());
        buckets.put("all without properties", MAPPER.createObjectNode());
        buckets.values().removeIf(bucket -> w(bucket) > manifest.missingMembers().size());
        if (buckets.isEmpty()) {
            return manifest;
        }
        List<String> gaps = new ArrayList<>(manifest.gaps());
        gaps.add(
                "buckets may lack acknowledged writes that only the missing members %s store (%s)"
                        .formatted(manifest.missingMembers(), String.join("; ", buckets.keySet())));
        return manifest.withGaps(gaps);
    }

    private static int w(JsonNode bucket) {
        int n = bucket.path("n").asInt(BucketProperties.DEFAULT.n());
        return bucket.has("w")
                ? ApiClient.quorumSize(bucket.path("w"), n)
                : BucketProperties.DEFAULT.w().resolve(n);
    }

    private static boolean isComplete(BackupManifest manifest) {
        return areAllPresent(
                        manifest.id(),
                        manifest.cluster(),
                        manifest.takenAt(),
                        manifest.missingMembers(),
                        manifest.buckets(),
                        manifest.tables(),
                        manifest.files())
                && manifest.buckets().values().stream().allMatch(JsonNode::isObject)
                && manifest.tables().values().stream()
                        .allMatch(table -> table != null && table.options() != null)
                && manifest.files().stream()
                        .allMatch(file ->
                                file != null
                                        && areAllPresent(
                                                file.name(),
                                                file.kind(),
                                                file.source(),
                                                file.sha256()));
    }

    private static boolean areAllPresent(Object... fields) {
        return Stream.of(fields).allMatch(Objects::nonNull);
    }

    private static void requireValidFiles(BackupManifest manifest, String name) throws IOException {
        Set<String> names = new HashSet<>();
        for (BackupManifest.StoredFile file : manifest.files()) {
            String entry = name + " lists the file '" + file.name() + "'";
            if (INVALID_FILE_NAME.matcher(file.name()).find()) {
                throw new IOException(entry + ", which is not a name inside the backup");
            }
            if (!names.add(file.name())) {
                throw new IOException(entry + " twice");
            }
            if (file.kind() == BackupManifest.Kind.TABLE
                    && !manifest.tables().containsKey(file.source())) {
                throw new IOException(entry + ", but not its table '" + file.source() + "'");
            }
        }
    }
}
