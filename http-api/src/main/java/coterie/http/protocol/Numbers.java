package coterie.http.protocol;

/** Parses numbers in requests. Only decimal digits are allowed, without a sign or spaces. */
public final class Numbers {

    private Numbers() {}

    /**
     * Returns the number, capped at {@link Integer#MAX_VALUE}, or -1 if the text is not a number.
     */
    public static int parseNonNegative(String text) {
        long value = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < '0' || c > '9') {
                return -1;
            }
            value = Math.min(value * 10 + (c - '0'), Integer.MAX_VALUE);
        }
        return text.isEmpty() ? -1 : (int) value;
    }
}
