package coterie.dynamodb.value;

import static coterie.dynamodb.value.DynamoException.validation;

import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Encodes numbers so that equal numbers have equal bytes, and the bytes sort as the numbers do.
 *
 * <p>Zero is {@code 01}. A positive number is {@code 02}, the exponent of its first digit plus 130,
 * and its digits in ASCII without trailing zeros. A negative number is {@code 00}, the same bytes
 * inverted, and {@code FF}.
 */
final class Decimals {
    private static final int MAX_DIGITS = 38;
    private static final int MIN_EXPONENT = -130;
    private static final int MAX_EXPONENT = 125;
    private static final byte NEGATIVE = 0;
    private static final byte ZERO = 1;
    private static final byte POSITIVE = 2;

    private static final Pattern NUMBER =
            Pattern.compile("[+-]?+(?=\\.?\\d)(\\d*+)\\.?+(\\d*+)(?:[eE]([+-]?+\\d{1,18}+))?+");

    private Decimals() {}

    /** Works on the text, because {@link BigDecimal} needs quadratic time for long input. */
    static byte[] encode(String text) {
        Matcher parts = NUMBER.matcher(text);
        if (!parts.matches()) {
            throw validation(
                    "The parameter cannot be converted to a numeric value{}",
                    text.isEmpty() ? "" : ": " + text);
        }
        String digits = parts.group(1) + parts.group(2);
        int first = 0;
        int end = digits.length();
        while (first < end && digits.charAt(first) == '0') {
            first++;
        }
        while (first < end && digits.charAt(end - 1) == '0') {
            end--;
        }
        if (first == end) {
            return new byte[] {ZERO};
        }
        long exponent =
                (parts.group(3) == null ? 0 : Long.parseLong(parts.group(3)))
                        + parts.end(1)
                        - parts.start(1)
                        - first
                        - 1;
        if (exponent > MAX_EXPONENT) {
            throw validation(
                    "Number overflow. Attempting to store a number with magnitude larger"
                            + " than supported range");
        }
        if (exponent < MIN_EXPONENT) {
            throw validation(
                    "Number underflow. Attempting to store a number with magnitude smaller"
                            + " than supported range");
        }
        if (end - first > MAX_DIGITS) {
            throw validation("Attempting to store more than 38 significant digits in a Number");
        }
        boolean isNegative = text.charAt(0) == '-';
        int mask = isNegative ? 0xFF : 0;
        byte[] bytes = new byte[end - first + (isNegative ? 3 : 2)];
        bytes[0] = isNegative ? NEGATIVE : POSITIVE;
        bytes[1] = (byte) ((exponent - MIN_EXPONENT) ^ mask);
        bytes[bytes.length - 1] = (byte) mask;
        for (int i = first; i < end; i++) {
            bytes[2 + i - first] = (byte) (digits.charAt(i) ^ mask);
        }
        return bytes;
    }

    static BigDecimal decode(byte[] bytes) {
        if (bytes[0] == ZERO) {
            return BigDecimal.ZERO;
        }
        char[] digits = new char[digitCount(bytes)];
        for (int i = 0; i < digits.length; i++) {
            digits[i] = (char) decodedByteAt(bytes, 2 + i);
        }
        BigDecimal magnitude =
                new BigDecimal(digits)
                        .scaleByPowerOfTen(
                                decodedByteAt(bytes, 1) + MIN_EXPONENT - digits.length + 1);
        return bytes[0] == NEGATIVE ? magnitude.negate() : magnitude;
    }

    static boolean isDecodable(byte[] bytes) {
        if (bytes.length < 3) {
            return bytes.length == 1 && bytes[0] == ZERO;
        }
        int digits = digitCount(bytes);
        for (int i = 2; i < 2 + digits; i++) {
            if (decodedByteAt(bytes, i) < '0' || decodedByteAt(bytes, i) > '9') {
                return false;
            }
        }
        return digits >= 1 && digits <= MAX_DIGITS;
    }

    /**
     * Returns the size by DynamoDB's formula: one byte, plus one for a minus sign, plus one for
     * each pair of digits counted from the decimal point.
     */
    static int sizeBytes(byte[] bytes) {
        if (bytes[0] == ZERO) {
            return 1;
        }
        int padding = 1 - decodedByteAt(bytes, 1) % 2;
        return (bytes[0] == NEGATIVE ? 2 : 1) + Math.ceilDiv(padding + digitCount(bytes), 2);
    }

    private static int digitCount(byte[] bytes) {
        return bytes.length - (bytes[0] == NEGATIVE ? 3 : 2);
    }

    private static int decodedByteAt(byte[] bytes, int index) {
        return (bytes[0] == NEGATIVE ? ~bytes[index] : bytes[index]) & 0xFF;
    }
}
