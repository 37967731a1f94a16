package coterie.client;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.UTF8StreamJsonParser;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.cfg.JsonNodeFeature;

/**
 * Decodes exactly one JSON document, and reports a number that its Java type has rounded. For an
 * update, it also reports a field that the type drops or converts.
 *
 * @param isForUpdate whether untyped decimals become BigDecimals if a Double would round one of
 *     them. Plain reads keep the Doubles, because callers cast to them
 * @param discarded the names of the fields that a write may drop or convert
 */
record JsonDecoder<T>(
        ObjectMapper mapper, JavaType type, boolean isForUpdate, Set<String> discarded)
        implements Codec.Conversion<byte[], T> {

    JsonDecoder<T> forUpdate() {
        return new JsonDecoder<>(mapper, type, true, discarded);
    }

    JsonDecoder<T> discarding(String... fields) {
        Set<String> all = new HashSet<>(discarded);
        all.addAll(List.of(fields));
        return new JsonDecoder<>(mapper, type, isForUpdate, all);
    }

    /** Reads untyped decimals as BigDecimals. Returns null if a number still does not fit. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // the reader has the type
    static <V> @Nullable V readExactly(ObjectReader reader, byte[] bytes) {
        try (RoundingDetector parser = new RoundingDetector(reader.createParser(bytes))) {
            V value =
                    reader.with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                            .without(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                            .readValue(parser);
            return parser.rounding == null ? value : null;
        } catch (JacksonException | NumberFormatException exponentOutOfRange) {
            return null;
        }
    }

    @Override
    public T apply(byte[] bytes) throws IOException {
        return decode(bytes, loss -> {});
    }

    T decode(byte[] bytes, Consumer<String> onLoss) throws IOException {
        try (RoundingDetector parser = new RoundingDetector(mapper.createParser(bytes))) {
            if (parser.delegate() instanceof UTF8StreamJsonParser) {
                // Jackson accepts overlong sequences.
                var _ = Utf8.decode(bytes);
            }
            T value = mapper.readValue(parser, type);
            if (parser.nextToken() != null) {
                throw new StreamReadException(parser, "a second JSON document follows the first");
            }
            String rounding = parser.rounding;
            if (value instanceof JsonNode
                    ? parser.hasOtherDigits
                    : isForUpdate && rounding != null) {
                T exact = readExactly(mapper.readerFor(type), bytes);
                if (exact != null) {
                    value = exact;
                    rounding = null;
                }
            }
            if (rounding != null) {
                onLoss.accept(
                        rounding + "; read the number as a BigDecimal, or the value as a JsonNode");
            } else if (isForUpdate && value != null) {
                checkShape(bytes, value, onLoss);
            }
            return value;
        }
    }

    private void checkShape(byte[] stored, T value, Consumer<String> onLoss) {
        byte[] written;
        try {
            written = mapper.writeValueAsBytes(value);
        } catch (JacksonException e) {
            // A transaction may only read this value.
            onLoss.accept(e.toString());
            return;
        }
        if (Arrays.equals(stored, written)) {
            return;
        }
        String lost =
                new JsonShape(mapper, stored, discarded)
                        .firstMissingIn(new JsonShape(mapper, written, discarded));
        if (lost != null) {
            onLoss.accept(
                    type.getRawClass().getSimpleName()
                            + " would drop or convert "
                            + lost
                            + "; use a type that keeps it, or name its field in Codec.discarding");
        }
    }

    /** Compares each number that a deserializer takes with its text. */
    private static final class RoundingDetector extends JsonParserDelegate {
        /**
         * Enough to identify any double. A longer decimal has more precision, and matches a double
         * only by chance.
         */
        private static final int DOUBLE_DIGITS = 17;

        /** A double keeps any decimal of this many digits. */
        private static final int EXACT_DIGITS = 15;

        private @Nullable String rounding;
        private boolean hasOtherDigits;

        RoundingDetector(JsonParser parser) {
            super(parser);
        }

        /**
         * Decides the usual cases without printing the number, which costs more than parsing it.
         */
        private boolean isCertainlyExact(Number number) {
            if (number instanceof Double value) {
                // An exponent could take a short text beyond the range of a double.
                double size = Math.abs(value);
                return getStringLength() <= EXACT_DIGITS && size > 1e-15 && size < 1e15;
            }
            // The parser rejects an integer that overflows these types.
            return (number instanceof Integer || number instanceof Long)
                    && hasToken(JsonToken.VALUE_NUMBER_INT);
        }

        private <N extends Number> N check(N number) {
            if (rounding == null
                    && hasCurrentToken()
                    && currentToken().isNumeric()
                    && !isCertainlyExact(number)
                    && !isSameNumber(getString(), number.toString())) {
                hasOtherDigits = true;
                // Other programs read an integer exactly, so all of its digits must stay.
                if (hasToken(JsonToken.VALUE_NUMBER_FLOAT)
                        && (number instanceof Double || number instanceof Float)
                        && isRendering(getString(), number)) {
                    return number;
                }
                String path = streamReadContext().pathAsPointer().toString();
                rounding =
                        getString()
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

        /**
         * Whether the text is how some program prints the number, as 19.989999999999998 is for
         * 19.99.
         */
        private static boolean isRendering(String text, Number read) {
            try {
                BigDecimal stored = new BigDecimal(text).stripTrailingZeros();
                // A float also stands for the double that its written form is read as.
                return stored.precision() <= DOUBLE_DIGITS
                        && (roundsTo(read.doubleValue(), stored)
                                || roundsTo(Double.parseDouble(read.toString()), stored));
            } catch (NumberFormatException | ArithmeticException outOfRange) {
                return false;
            }
        }

        private static boolean roundsTo(double value, BigDecimal stored) {
            return Stream.of(RoundingMode.HALF_UP, RoundingMode.HALF_DOWN)
                    .map(ties -> new BigDecimal(value, new MathContext(stored.precision(), ties)))
                    .anyMatch(rounded -> rounded.compareTo(stored) == 0);
        }

        @Override
        public Number getNumberValue() {
            return check(super.getNumberValue());
        }

        @Override
        public double getDoubleValue() {
            return check(super.getDoubleValue());
        }

        @Override
        public float getFloatValue() {
            return check(super.getFloatValue());
        }

        @Override
        public BigInteger getBigIntegerValue() {
            return check(super.getBigIntegerValue());
        }

        @Override
        public long getLongValue() {
            return check(super.getLongValue());
        }

        @Override
        public long getValueAsLong() {
            return check(super.getValueAsLong());
        }

        @Override
        public int getIntValue() {
            return check(super.getIntValue());
        }

        @Override
        public int getValueAsInt() {
            return check(super.getValueAsInt());
        }

        @Override
        public short getShortValue() {
            return check(super.getShortValue());
        }

        @Override
        public byte getByteValue() {
            return check(super.getByteValue());
        }
    }
}
