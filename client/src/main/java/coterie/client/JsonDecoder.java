package coterie.client;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.json.UTF8StreamJsonParser;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decodes exactly one JSON document, and reports a number that its Java type has rounded.
 *
 * @param isForUpdate whether untyped decimals become BigDecimals if a Double would round one of
 *     them. Plain reads keep the Doubles, because callers cast to them
 */
record JsonDecoder<T>(ObjectMapper mapper, JavaType type, boolean isForUpdate)
        implements Codec.Conversion<byte[], T> {

    /** Reads untyped decimals as BigDecimals. Returns null if a number still does not fit. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // the reader has the type
    static <V> @Nullable V readExactly(ObjectReader reader, byte[] bytes) {
        try (RoundingDetector parser = new RoundingDetector(reader.createParser(bytes))) {
            V value =
                    reader.with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                            .without(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                            .readValue(parser);
            return parser.rounding == null ? value : null;
        } catch (IOException | NumberFormatException exponentOutOfRange) {
            return null;
        }
    }

    @Override
    public T apply(byte[] bytes) throws IOException {
        return decode(bytes, rounding -> {});
    }

    T decode(byte[] bytes, Consumer<String> onRounding) throws IOException {
        try (RoundingDetector parser = new RoundingDetector(mapper.createParser(bytes))) {
            if (parser.delegate() instanceof UTF8StreamJsonParser) {
                // Jackson accepts overlong sequences.
                var unused = Utf8.decode(bytes);
            }
            T value = mapper.readValue(parser, type);
            if (parser.nextToken() != null) {
                throw new JsonParseException(parser, "a second JSON document follows the first");
            }
            String rounding = parser.rounding;
            if (rounding == null) {
                return value;
            }
            if (isForUpdate || value instanceof JsonNode) {
                T exact = readExactly(mapper.readerFor(type), bytes);
                if (exact != null) {
                    return exact;
                }
            }
            onRounding.accept(rounding);
            return value;
        }
    }

    /** Compares each number that a deserializer takes with its text. */
    private static final class RoundingDetector extends JsonParserDelegate {
        private @Nullable String rounding;

        RoundingDetector(JsonParser parser) {
            super(parser);
        }

        private <N extends Number> N check(N number) throws IOException {
            if (rounding == null
                    && hasCurrentToken()
                    && currentToken().isNumeric()
                    && !isSameNumber(getText(), number.toString())) {
                String path = getParsingContext().pathAsPointer().toString();
                rounding =
                        getText()
                                + (path.isEmpty() ? "" : " at " + path)
                                + " was read as "
                                + number;
            }
            return number;
        }

        private static boolean isSameNumber(String stored, String read) {
            try {
                return stored.equals(read)
                        || new BigDecimal(stored).compareTo(new BigDecimal(read)) == 0;
            } catch (NumberFormatException outOfRange) {
                return false;
            }
        }

        @Override
        public Number getNumberValue() throws IOException {
            return check(super.getNumberValue());
        }

        @Override
        public double getDoubleValue() throws IOException {
            return check(super.getDoubleValue());
        }

        @Override
        public float getFloatValue() throws IOException {
            return check(super.getFloatValue());
        }

        @Override
        public BigInteger getBigIntegerValue() throws IOException {
            return check(super.getBigIntegerValue());
        }

        @Override
        public long getLongValue() throws IOException {
            return check(super.getLongValue());
        }

        @Override
        public long getValueAsLong() throws IOException {
            return check(super.getValueAsLong());
        }

        @Override
        public int getIntValue() throws IOException {
            return check(super.getIntValue());
        }

        @Override
        public int getValueAsInt() throws IOException {
            return check(super.getValueAsInt());
        }

        @Override
        public short getShortValue() throws IOException {
            return check(super.getShortValue());
        }

        @Override
        public byte getByteValue() throws IOException {
            return check(super.getByteValue());
        }
    }
}
