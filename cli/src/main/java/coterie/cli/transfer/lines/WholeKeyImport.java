package coterie.cli.transfer.lines;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.options.ClientOptions;
import coterie.cli.records.ExportLine.ImportValue;
import coterie.http.protocol.Json;
import coterie.http.protocol.PercentEncoding;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes the keys that a cluster can hold, but that no ordinary request can write: merges exceed
 * the limits, and put maps beside plain values. It needs the admin role. Thread-safe.
 */
public final class WholeKeyImport {

    /** A node may close the connection instead of reading a body that is far beyond its limit. */
    static final int LARGE_BYTES = 1 << 20;

    private volatile @Nullable Boolean isAvailable;

    WholeKeyImport() {}

    /** Returns why ordinary writes cannot replace the existing values with these, or null. */
    static @Nullable String obstacle(List<ImportValue> values, List<ImportValue> existing) {
        if (hasMapBesideSiblings(values)) {
            return "bad-line: it has a map beside other siblings";
        }
        if (hasMapBesideSiblings(existing)) {
            return "conflict: the key holds a map beside other siblings";
        }
        if (MapImport.isMap(values.getFirst())
                && new MapImport(values.getFirst()).needsTooManyUpdates()) {
            return "bad-line: a counter is too large for increments";
        }
        return values.stream()
                .map(WholeKeyImport::obstacle)
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
    }

    /** The HTTP client would alter or reject such a header. */
    static @Nullable String obstacle(ImportValue value) {
        return value.bytes() != null
                        && value.contentType()
                                .chars()
                                .anyMatch(c -> c > '~' || (c < ' ' && c != '\t'))
                ? "bad-request: its Content-Type is not printable ASCII"
                : null;
    }

    private static boolean hasMapBesideSiblings(List<ImportValue> values) {
        return values.size() > 1 && values.stream().anyMatch(MapImport::isMap);
    }

    /**
     * Whether the caller's roles allow these writes.
     *
     * @param obstacle why there is no other way, which is thrown instead of returning false
     */
    boolean isAvailable(ImportedLine.Target target, @Nullable String obstacle) {
        Boolean known = isAvailable;
        if (known == null || (!known && obstacle != null)) {
            known = probe(target);
            isAvailable = known;
        }
        if (!known && obstacle != null) {
            throw new ProblemException(
                    "%s; such a key needs the role admin:%s".formatted(obstacle, target.bucket()));
        }
        return known;
    }

    /** An empty body stores nothing, and is rejected only after the role is checked. */
    private static boolean probe(ImportedLine.Target target) {
        ApiClient.ApiResponse response =
                target.client()
                        .request(
                                "PUT",
                                path(KeySpacePath.ORDINARY, target, new byte[] {'-'}),
                                Map.of(),
                                new byte[0]);
        ProblemException problem = ProblemException.of(response);
        if (problem.hasCode("forbidden")) {
            return false;
        }
        if (!problem.hasCode("bad-request")) {
            throw problem;
        }
        return true;
    }

    private static String path(KeySpacePath space, ImportedLine.Target target, byte[] key) {
        return space.path(target.bucket(), key).replaceFirst("^/v1/\\w+", "$0-restore");
    }

    /** Replaces the values that the context covers, and returns the context of the write. */
    static @Nullable String write(
            ImportedLine.Target target,
            byte[] key,
            List<ImportValue> values,
            @Nullable String context) {
        Map<String, String> headers = new LinkedHashMap<>(target.writeHeaders());
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Context", context);
        byte[] body = Json.bytes(values.stream().map(WholeKeyImport::document).toList());
        try {
            return target.client()
                    .request("PUT", path(KeySpacePath.ORDINARY, target, key), headers, body)
                    .requireSuccess()
                    .context();
        } catch (ProblemException e) {
            if (e.hasCode("conflict")) {
                // An overlapping import may have stored the same line.
                ApiClient.ApiResponse current =
                        target.read(target.space().path(target.bucket(), key), null);
                if (ImportedLine.isAlreadyStored(
                        target, current.status(), current.body(), values)) {
                    return current.context();
                }
                if (target.isRestore()) {
                    throw (RuntimeException) new ImportedLine.ValueKeptException().initCause(e);
                }
            }
            throw withAdvice(e);
        }
    }

    private static Map<String, Object> document(ImportValue value) {
        byte[] bytes = value.bytes();
        if (bytes == null) {
            return Map.of("delete", true);
        }
        Map<String, Object> document =
                new TreeMap<>(
                        MapImport.isMap(value)
                                ? Map.of("map", bytes)
                                : Map.of("contentType", value.contentType(), "base64", bytes));
        if (value.expires()) {
            document.put("expiresAt", value.expiry());
        }
        return Collections.unmodifiableMap(document);
    }

    static void writeStrong(ImportedLine.Target target, byte[] key, ImportValue value) {
        String type = PercentEncoding.encodeForTarget(value.contentType().getBytes(UTF_8));
        try {
            target.write(
                    path(KeySpacePath.STRONG, target, key),
                    new ImportValue(type, value.bytes(), "", value.expiry()),
                    null);
        } catch (ProblemException e) {
            throw withAdvice(e);
        }
    }

    private static ProblemException withAdvice(ProblemException problem) {
        return problem.hasCode("value-too-large")
                ? problem.withSuffix("; raise limits.value-bytes or limits.bytes on all nodes")
                : problem;
    }
}
