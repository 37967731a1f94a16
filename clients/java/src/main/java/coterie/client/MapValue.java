package coterie.client;

import java.io.IOException;
import java.math.BigInteger;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.POJONode;
import tools.jackson.databind.util.RawValue;

/**
 * The fields of a map, sorted by name. A field that is missing counts as zero, empty or disabled.
 *
 * @param counters of arbitrary precision, because a sum can exceed 64 bits
 */
public record MapValue(
        Map<String, BigInteger> counters,
        Map<String, Set<String>> sets,
        Map<String, JsonNode> registers,
        Set<String> flags) {

    /** The map of a key that has no value. */
    public static final MapValue EMPTY = new MapValue(Map.of(), Map.of(), Map.of(), Set.of());

    private static final List<String> SECTIONS = List.of("counters", "sets", "registers", "flags");

    /**
     * Returns a counter's value.
     *
     * @throws ArithmeticException if it exceeds 64 bits
     */
    public long counter(String field) {
        return counters.getOrDefault(field, BigInteger.ZERO).longValueExact();
    }

    /** Returns the elements of a set. */
    public Set<String> set(String field) {
        return sets.getOrDefault(field, Set.of());
    }

    /** Returns a register's value, converted as by {@link Codec#json(Class)}. */
    public <T> Optional<T> register(String field, Class<T> type) {
        if (registers.get(field) instanceof POJONode raw && raw.getPojo() instanceof RawValue) {
            throw new IllegalArgumentException(
                    "the register '" + field + "' has a number beyond the range of BigDecimal");
        }
        try {
            return Optional.ofNullable(registers.get(field))
                    .map(json -> JsonValues.MAPPER.convertValue(json, type));
        } catch (JacksonException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Returns whether a flag is enabled. */
    public boolean flag(String field) {
        return flags.contains(field);
    }

    static MapValue decode(byte[] bytes) {
        ObjectNode map = DocumentCodec.JSON.createObjectNode();
        try (JsonParser parser = DocumentCodec.JSON.createParser(bytes)) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                String section = parser.currentName();
                if (parser.nextToken() == JsonToken.START_OBJECT && section.equals("registers")) {
                    readRegisters(parser, bytes, map.putObject(section));
                } else {
                    map.set(section, parser.readValueAsTree());
                }
            }
        } catch (IOException | JacksonException e) {
            throw notAMap(e);
        }
        if (map.isEmpty() || SECTIONS.stream().filter(map::has).count() != map.size()) {
            throw notAMap(null);
        }
        return new MapValue(
                fields(map.path("counters"), total -> total.bigIntegerValue(BigInteger.ZERO)),
                fields(map.path("sets"), MapValue::strings),
                fields(map.path("registers"), json -> json),
                strings(map.path("flags")));
    }

    /** A register with a number beyond BigDecimal stays raw JSON, which can be assigned again. */
    private static void readRegisters(JsonParser parser, byte[] bytes, ObjectNode registers)
            throws IOException {
        ObjectReader reader = DocumentCodec.JSON.readerFor(JsonNode.class);
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            String field = parser.currentName();
            parser.nextToken();
            byte[] json = DocumentCodec.readEmbeddedJson(parser, bytes);
            JsonNode exact = JsonDecoder.readExactly(reader, json);
            if (exact != null) {
                registers.set(field, exact);
            } else {
                registers.putRawValue(field, new RawValue(Utf8.decode(json)));
            }
        }
    }

    private static CoterieException notAMap(@Nullable Exception cause) {
        return new CoterieException(
                409, "conflict", "the key has a plain value, not a map", false, cause);
    }

    private static <T> Map<String, T> fields(JsonNode object, Function<JsonNode, T> conversion) {
        Map<String, T> fields = new LinkedHashMap<>();
        object.properties()
                .forEach(field -> fields.put(field.getKey(), conversion.apply(field.getValue())));
        return Collections.unmodifiableMap(fields);
    }

    private static Set<String> strings(JsonNode array) {
        Set<String> strings = new LinkedHashSet<>();
        array.forEach(element -> strings.add(element.asString("")));
        return Collections.unmodifiableSet(strings);
    }
}
