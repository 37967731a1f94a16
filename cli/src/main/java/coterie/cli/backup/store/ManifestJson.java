package coterie.cli.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import coterie.cli.migration.OlderManifests;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Encodes and decodes a {@link BackupManifest}. The last field, {@code sha256}, is the digest of
 * all bytes before the comma that precedes it.
 */
public final class ManifestJson {

    /** Enough for hundreds of thousands of files. */
    static final int MAX_BYTES = 128 << 20;

    private static final int TRAILER_BYTES = trailer(new byte[0]).length;

    /** Excludes absolute names, and names that mean another file on some operating system. */
    private static final Pattern INVALID_FILE_NAME =
            Pattern.compile("(^|/)\\.{0,2}(/|\\z)|[\\\\:\\p{Cntrl}]");

    private static final JsonMapper MAPPER =
            JsonMapper.builderWithJackson2Defaults()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                    .changeDefaultNullHandling(
                            _ -> JsonSetter.Value.construct(Nulls.FAIL, Nulls.FAIL))
                    .build();

    private ManifestJson() {}

    static byte[] write(BackupManifest manifest) {
        ObjectNode fields =
                MAPPER.<ObjectNode>valueToTree(manifest).put(OlderManifests.CHECKS_QUORUMS, true);
        String json = MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(fields);
        return withTrailer(json.substring(0, json.length() - 1).stripTrailing().getBytes(UTF_8));
    }

    /** Completes a JSON object that lacks its closing brace. */
    public static byte[] withTrailer(byte[] fields) {
        byte[] json = Arrays.copyOf(fields, fields.length + TRAILER_BYTES);
        System.arraycopy(trailer(fields), 0, json, fields.length, TRAILER_BYTES);
        return json;
    }

    private static byte[] trailer(byte[] fields) {
        String digest = HexFormat.of().formatHex(sha256().digest(fields));
        return (",\n  \"sha256\" : \"" + digest + "\"\n}\n").getBytes(UTF_8);
    }

    public static MessageDigest sha256() {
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
        } catch (JacksonException e) {
            throw new IOException(name + " is truncated, or is not the manifest of a backup", e);
        }
    }

    private static BackupManifest parse(byte[] json, String name) throws IOException {
        JsonNode tree = MAPPER.readTree(json);
        // A newer format may have another kind of checksum.
        if (tree.path("format").asInt(0) > BackupManifest.FORMAT) {
            throw new IOException(
                    "%s has format %s, but this version reads up to format %s; use a newer version"
                            .formatted(name, tree.path("format"), BackupManifest.FORMAT));
        }
        byte[] fields = Arrays.copyOf(json, Math.max(0, json.length - TRAILER_BYTES));
        if (!Arrays.equals(json, withTrailer(fields))) {
            throw new IOException(name + " is truncated or altered: its checksum does not match");
        }
        if (tree instanceof ObjectNode object) {
            OlderManifests.normalise(object);
        }
        BackupManifest manifest = MAPPER.treeToValue(tree, BackupManifest.class);
        if (manifest.format() < 1
                || !manifest.buckets().values().stream().allMatch(JsonNode::isObject)) {
            throw new IOException(name + " is not the manifest of a backup");
        }
        requireValidFiles(manifest, name);
        return manifest;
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
