package coterie.cli.transfer.lines;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.options.ClientOptions;
import coterie.cli.records.ExportLine;
import coterie.cluster.register.RequestId;
import coterie.http.keys.body.EmbeddedValue;
import coterie.http.keys.body.MapDocument;
import coterie.http.protocol.Json;
import java.io.IOException;
import java.math.BigInteger;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.util.RawValue;

/** Replaces the value of a key with an exported map. */
public final class MapImport {

    private static final Map<String, String> OPERATION_BY_SECTION =
            Map.of(
                    "counters",
                    "increment",
                    "sets",
                    "add",
                    "registers",
                    "assign",
                    "flags",
                    "enable");

    /**
     * Limits the number of requests, because a counter that exceeds 64 bits is imported as several
     * 64-bit increments.
     */
    private static final int MAX_COUNTER_BITS = 74;

    private final Map<String, Object> update = new LinkedHashMap<>();
    private final Map<String, BigInteger> counters = new LinkedHashMap<>();
    private final Set<String> fields = new LinkedHashSet<>();

    private final byte[] json;
    private final @Nullable String expiresAt;

    /** An expiring value that has only the content type of a map is a plain value. */
    static boolean isMap(ExportLine.ImportValue value) {
        return value.contentType().equals(MapDocument.CONTENT_TYPE)
                && !value.isPlain()
                && (!value.expires() || isValid(value));
    }

    private static boolean isValid(ExportLine.ImportValue map) {
        byte[] json = map.bytes();
        return json != null && MapDocument.isValid(json);
    }

    /**
     * @throws ProblemException if the value is not a valid map
     */
    public MapImport(ExportLine.ImportValue map) {
        json = Objects.requireNonNullElse(map.bytes(), new byte[0]);
        expiresAt = map.expires() ? map.expiry() : null;
        try (JsonParser parser = ExportLine.parser(json)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("it is not a JSON object");
            }
            while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                String section = parser.currentName();
                if (!OPERATION_BY_SECTION.containsKey(section)) {
                    throw new IOException("it has the unknown member '" + section + "'");
                }
                parser.nextToken();
                byte[] sectionJson = EmbeddedValue.readJson(parser, json, false);
                update.put(
                        OPERATION_BY_SECTION.get(section),
                        new RawValue(new String(sectionJson, UTF_8)));
                readFields(section, sectionJson);
            }
        } catch (IOException | JacksonException e) {
            throw new ProblemException(
                    "bad-line: the map is not valid: "
                            + String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    private void readFields(String section, byte[] sectionJson) throws IOException {
        try (JsonParser parser = ExportLine.parser(sectionJson)) {
            if (parser.nextToken() != JsonToken.START_OBJECT && section.equals("counters")) {
                throw new IOException("its counters are not a JSON object");
            }
            for (JsonToken token = parser.nextToken();
                    token == JsonToken.PROPERTY_NAME || token == JsonToken.VALUE_STRING;
                    token = parser.nextToken()) {
                String field = parser.getString();
                fields.add(field);
                if (token == JsonToken.PROPERTY_NAME) {
                    JsonToken value = parser.nextToken();
                    if (section.equals("counters")) {
                        if (value != JsonToken.VALUE_NUMBER_INT) {
                            throw new IOException("the counter '" + field + "' must be an integer");
                        }
                        counters.put(field, parser.getBigIntegerValue());
                    }
                    parser.skipChildren();
                }
            }
        }
    }

    boolean needsTooManyUpdates() {
        return counters.values().stream().anyMatch(total -> total.bitLength() > MAX_COUNTER_BITS);
    }

    boolean needsSeveralUpdates() {
        return counters.values().stream().anyMatch(total -> total.bitLength() >= Long.SIZE);
    }

    /**
     * Writes the map, and clears the old fields in the same update. With a separate delete, a
     * replica that missed the delete would keep adding to its old counter totals.
     *
     * @param existing the key's current map, if it has one
     * @param context the context of the read that returned it
     */
    public void store(
            ImportedLine.Target target,
            String path,
            List<ExportLine.ImportValue> existing,
            @Nullable String context) {
        if (needsTooManyUpdates()) {
            throw new ProblemException("bad-line: a counter exceeds " + MAX_COUNTER_BITS + " bits");
        }
        Set<String> cleared = new LinkedHashSet<>();
        existing.forEach(map -> cleared.addAll(new MapImport(map).fields));
        update.put("clear", cleared);
        for (int step = 0; step == 0 || !counters.isEmpty(); step++) {
            update.put("increment", takeNextIncrements());
            Map<String, String> headers = new LinkedHashMap<>(target.writeHeaders());
            ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Context", context);
            if (expiresAt != null) {
                headers.put("Coterie-Expires", expiresAt);
            } else if (existing.stream().anyMatch(ExportLine.ImportValue::expires)) {
                headers.put("Coterie-TTL", "none");
            }
            headers.put(ApiClient.REQUEST_ID_HEADER, requestId(step, context));
            send(target.client(), path, headers);
            update.clear();
        }
    }

    /**
     * Derives the request id from the map and the state that it replaces, so that identical
     * concurrent imports apply their increments only once. The id is short, because each counter
     * stores it.
     *
     * @param context the context of the key before the import, or null. After a delete it is
     *     another one, so the same import then has another id
     */
    private String requestId(int step, @Nullable String context) {
        return Long.toUnsignedString(
                RequestId.hash(step + " " + context + " " + expiresAt, json).getLong(),
                Character.MAX_RADIX);
    }

    private void send(ApiClient api, String path, Map<String, String> headers) {
        byte[] body = Json.bytes(update);
        // The bucket's ttl and last-write-wins must not apply to an imported map.
        String target = path + "?force=true";
        ApiClient.ApiResponse response = api.request("POST", target, headers, body);
        if (response.isProblem("too-many-siblings")) {
            // A nearly full map has no capacity for request ids.
            headers.remove(ApiClient.REQUEST_ID_HEADER);
            response = api.request("POST", target, headers, body);
        }
        response.requireSuccess();
    }

    private Map<String, Long> takeNextIncrements() {
        Map<String, Long> amounts = new LinkedHashMap<>();
        counters.replaceAll((field, total) -> {
            long amount =
                    total.bitLength() < Long.SIZE
                            ? total.longValue()
                            : total.signum() * Long.MAX_VALUE;
            amounts.put(field, amount);
            return total.subtract(BigInteger.valueOf(amount));
        });
        counters.values().removeIf(rest -> rest.signum() == 0);
        return amounts;
    }
}
