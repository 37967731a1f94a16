package coterie.http.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The decoded query parameters of a request, in their order. The methods that parse a value throw
 * {@link RequestRejectedException} if it is invalid.
 */
public record QueryParameters(Map<String, byte[]> values) {

    static final QueryParameters NONE = new QueryParameters(Map.of());

    public boolean has(String name) {
        return values.containsKey(name);
    }

    /** Returns null if the parameter is absent. */
    public @Nullable String text(String name) {
        byte[] value = values.get(name);
        return value == null ? null : new String(value, UTF_8);
    }

    public String text(String name, String defaultValue) {
        return Objects.requireNonNullElse(text(name), defaultValue);
    }

    /** An absent parameter is false. */
    public boolean flag(String name) {
        String text = text(name, "false");
        if (!text.equals("true") && !text.equals("false")) {
            throw invalid(name, "true or false");
        }
        return text.equals("true");
    }

    /** Parses a number from {@code min}, which is not negative, to {@code max}. */
    public int number(String name, int min, int max, int defaultValue) {
        String text = text(name);
        if (text == null) {
            return defaultValue;
        }
        int number = Numbers.parseNonNegative(text);
        if (number < min || number > max) {
            throw invalid(name, "a number from " + min + " to " + max);
        }
        return number;
    }

    /** The rejection of this parameter's value. */
    public RequestRejectedException invalid(String name, String allowed) {
        return RequestRejectedException.badRequest(
                "query parameter %s is '%s', but must be %s"
                        .formatted(name, text(name, ""), allowed));
    }
}
