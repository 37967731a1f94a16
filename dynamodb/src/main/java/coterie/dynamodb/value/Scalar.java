package coterie.dynamodb.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * A string, number, binary, boolean or null.
 *
 * @param bytes an encoding whose unsigned byte order matches the order of the values: UTF-8 for
 *     strings, and {@link Decimals} for numbers
 */
@SuppressWarnings("ArrayRecordComponent") // compared by content, and never modified
public record Scalar(AttributeType type, byte[] bytes)
        implements AttributeValue, Comparable<Scalar> {
    public static final Scalar TRUE = new Scalar(AttributeType.BOOL, new byte[] {1});
    public static final Scalar FALSE = new Scalar(AttributeType.BOOL, new byte[0]);
    public static final Scalar NULL = new Scalar(AttributeType.NULL, new byte[0]);

    public static Scalar string(String text) {
        return new Scalar(AttributeType.S, text.getBytes(UTF_8));
    }

    /** Parses a number, and rejects it if DynamoDB could not store it exactly. */
    public static Scalar number(String text) {
        return new Scalar(AttributeType.N, Decimals.encode(text));
    }

    public BigDecimal decimal() {
        return Decimals.decode(bytes);
    }

    /** The value as responses show it. */
    public String text() {
        return switch (type) {
            case S -> new String(bytes, UTF_8);
            case N -> decimal().toPlainString();
            case B -> Base64.getEncoder().encodeToString(bytes);
            default -> Boolean.toString(!equals(FALSE));
        };
    }

    @Override
    public long sizeBytes() {
        return switch (type) {
            case S, B -> bytes.length;
            case N -> Decimals.sizeBytes(bytes);
            default -> 1;
        };
    }

    @Override
    public int compareTo(Scalar other) {
        return type == other.type
                ? Arrays.compareUnsigned(bytes, other.bytes)
                : type.compareTo(other.type);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Scalar that && compareTo(that) == 0;
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return "{" + type + ":" + text() + "}";
    }
}
