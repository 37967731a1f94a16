package coterie.http.keys.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.KeyHash;
import coterie.storage.map.IdBlock;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapUpdateCodec;
import coterie.storage.version.Receipt;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Parses and validates the JSON of a map's update. */
public final class MapUpdateBody {

    public static final List<String> OPERATIONS =
            List.of("increment", "add", "remove", "assign", "enable", "disable", "clear");

    /** More than 2^64 increments of 64 bits would be needed to exceed this. */
    private static final int MAX_TOTAL_BITS = 128;

    private final JsonParser parser;
    private final String requestId;
    private final Map<MapEntry.Identity, MapEntry> added = new LinkedHashMap<>();
    private final List<MapEntry> removed = new ArrayList<>();
    private final List<String> cleared = new ArrayList<>();

    /** Reads the value of the named field, at the parser's position. */
    private interface FieldReader {
        void read(String field);
    }

    private MapUpdateBody(JsonParser parser, String requestId) {
        this.parser = parser;
        this.requestId = requestId;
    }

    /**
     * The maximum size of an update. JSON is larger than the stored entries, and one update must be
     * able to replace a whole map.
     */
    public static int maxBytes(int maxValueBytes) {
        return 2 * maxValueBytes;
    }

    /**
     * Parses an update of a map.
     *
     * @param expiryAsSent the client's text for the expiry, which is part of what the id stands for
     * @param maxBytes the maximum size of the map
     * @throws RequestRejectedException naming what is wrong
     */
    public static MapUpdate parse(
            byte[] json, @Nullable String requestId, String expiryAsSent, int maxBytes) {
        try (JsonParser parser = Json.parser(json)) {
            MapUpdateBody body = new MapUpdateBody(parser, requestId == null ? "" : requestId);
            parser.nextToken();
            body.readObject("the update", body::readOperation);
            if (parser.nextToken() != null) {
                throw RequestRejectedException.badRequest(
                        "the update must be one JSON object, but more follows it");
            }
            if (body.added.isEmpty() && body.removed.isEmpty() && body.cleared.isEmpty()) {
                throw RequestRejectedException.badRequest(
                        "the update is empty, but must change something with one of " + OPERATIONS);
            }
            return MapUpdateCodec.withEncodedRemovals(
                    new MapUpdate(
                                    List.copyOf(body.added.values()),
                                    body.removed,
                                    body.cleared,
                                    maxBytes)
                            .withReceipt(requestId == null ? null : body.receipt(expiryAsSent)));
        } catch (JacksonException e) {
            throw Json.notJson(e);
        }
    }

    /** The digest is a sum, so that the order of the changes does not matter. */
    private Receipt receipt(String expiryAsSent) {
        long digest = hash("expiry", expiryAsSent);
        for (MapEntry entry : added.values()) {
            digest +=
                    hash(
                            "add "
                                    + entry.kind()
                                    + entry.total()
                                    + " "
                                    + entry.field().length()
                                    + " "
                                    + entry.field(),
                            entry.text());
        }
        for (MapEntry entry : removed) {
            digest +=
                    hash(
                            "remove " + entry.kind() + entry.field().length() + " " + entry.field(),
                            entry.text());
        }
        for (String field : cleared) {
            digest += hash("clear", field);
        }
        return new Receipt(IdBlock.IdHash.of(requestId).high(), (int) digest);
    }

    private static long hash(String change, String text) {
        return KeyHash.of(change.getBytes(UTF_8), text.getBytes(UTF_8));
    }

    /**
     * Parses a whole map, as {@link MapDocument} renders it.
     *
     * @param requestId makes the counters count once if two replicas store them
     */
    static List<MapEntry> parseMap(byte[] json, String requestId) {
        try (JsonParser parser = Json.parser(json)) {
            MapUpdateBody body = new MapUpdateBody(parser, requestId);
            parser.nextToken();
            body.readObject("the map", body::readSection);
            if (parser.nextToken() != null || body.added.isEmpty()) {
                throw RequestRejectedException.badRequest(
                        "the map must be one JSON object with at least one field");
            }
            return List.copyOf(body.added.values());
        }
    }

    private void readSection(String section) {
        switch (section) {
            case "counters" -> readFields("'counters'", this::readTotal);
            case "sets" -> readOperation("add");
            case "registers" -> readOperation("assign");
            case "flags" -> readOperation("enable");
            default ->
                    throw RequestRejectedException.badRequest(
                            "the map has "
                                    + KeyEntry.quote(section)
                                    + ", but may have only counters, sets, registers and flags");
        }
    }

    private void readTotal(String field) {
        if (parser.currentToken() != JsonToken.VALUE_NUMBER_INT
                || parser.getBigIntegerValue().bitLength() > MAX_TOTAL_BITS) {
            throw invalid(
                    "the counter " + KeyEntry.quote(field),
                    "an integer of at most " + MAX_TOTAL_BITS + " bits");
        }
        BigInteger total = parser.getBigIntegerValue();
        // An amount with a request id has 64 bits.
        String id = total.bitLength() < Long.SIZE ? requestId : "";
        add(new MapEntry(MapEntry.Kind.COUNTER, field, id, total, 0));
    }

    private void readOperation(String operation) {
        String location = "'" + operation + "'";
        switch (operation) {
            case "increment" ->
                    readFields(
                            location,
                            field -> add(MapEntry.counter(field, requestId, amount(field))));
            case "add" -> readFields(location, field -> readElements(field, this::add));
            case "remove" -> readFields(location, field -> readElements(field, removed::add));
            case "assign" ->
                    readFields(location, field -> add(MapEntry.register(field, compactValue())));
            case "enable" -> readStrings(location, name -> add(MapEntry.flag(validateName(name))));
            case "disable" ->
                    readStrings(location, name -> removed.add(MapEntry.flag(validateName(name))));
            case "clear" -> readStrings(location, name -> cleared.add(validateName(name)));
            default ->
                    throw RequestRejectedException.badRequest(
                            "the update has "
                                    + KeyEntry.quote(operation)
                                    + ", but may have only "
                                    + OPERATIONS);
        }
    }

    private void add(MapEntry entry) {
        added.put(entry.identity(), entry);
    }

    private void readFields(String location, FieldReader reader) {
        readObject(location, field -> reader.read(validateName(field)));
    }

    private void readObject(String location, FieldReader reader) {
        require(JsonToken.START_OBJECT, location, "a JSON object");
        Set<String> names = new HashSet<>();
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            String name = parser.currentName();
            if (!names.add(name)) {
                throw RequestRejectedException.badRequest(
                        location + " has " + KeyEntry.quote(name) + " twice");
            }
            parser.nextToken();
            reader.read(name);
        }
    }

    private void readElements(String field, Consumer<MapEntry> target) {
        readStrings(
                "the set " + KeyEntry.quote(field),
                element ->
                        target.accept(
                                MapEntry.element(
                                        field,
                                        validate(
                                                "the element",
                                                element,
                                                0,
                                                MapEntry.MAX_ELEMENT_BYTES))));
    }

    private void readStrings(String location, Consumer<String> reader) {
        require(JsonToken.START_ARRAY, location, "an array of strings");
        String elementLocation = "an element of " + location;
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            require(JsonToken.VALUE_STRING, elementLocation, "a string");
            reader.accept(parser.getString());
        }
    }

    private long amount(String field) {
        if (parser.currentToken() != JsonToken.VALUE_NUMBER_INT
                || parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
            throw invalid("the increment of " + KeyEntry.quote(field), "a signed 64-bit integer");
        }
        return parser.getLongValue();
    }

    /**
     * Copies a JSON value without whitespace, so that a map fits on one line, and with numbers
     * exactly as they were sent.
     */
    private String compactValue() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = Json.generator(bytes)) {
            int depth = 0;
            do {
                JsonToken token = depth == 0 ? parser.currentToken() : parser.nextToken();
                if (token.isNumeric()) {
                    json.writeNumber(parser.getString());
                } else {
                    json.copyCurrentEvent(parser);
                }
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
            } while (depth > 0);
        }
        return bytes.toString(UTF_8);
    }

    private static String validateName(String name) {
        return validate("the field name", name, 1, MapEntry.MAX_FIELD_BYTES);
    }

    private static String validate(String subject, String text, int minBytes, int maxBytes) {
        byte[] bytes = text.getBytes(UTF_8);
        if (bytes.length < minBytes || bytes.length > maxBytes) {
            throw RequestRejectedException.badRequest(
                    "%s %s has %s bytes, but must have %s to %s"
                            .formatted(
                                    subject,
                                    KeyEntry.quote(text),
                                    bytes.length,
                                    minBytes,
                                    maxBytes));
        }
        if (!new String(bytes, UTF_8).equals(text)) {
            throw RequestRejectedException.badRequest(
                    subject
                            + " "
                            + KeyEntry.quote(new String(bytes, UTF_8))
                            + " has an unpaired surrogate");
        }
        return text;
    }

    private void require(JsonToken token, String location, String rule) {
        if (parser.currentToken() != token) {
            throw invalid(location, rule);
        }
    }

    private RequestRejectedException invalid(String location, String rule) {
        String actual =
                parser.currentToken() == null ? "empty" : KeyEntry.quote(parser.getString());
        return RequestRejectedException.badRequest(
                location + " is " + actual + ", but must be " + rule);
    }
}
