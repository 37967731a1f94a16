package coterie.http.keys.body;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@code Content-Type} that determine how a value is embedded in an object document.
 *
 * @param type in lower case, such as {@code text/plain}
 * @param charset the charset parameter, by default UTF-8; null if this JVM does not know it or can
 *     only decode it
 */
public record MediaType(String type, @Nullable Charset charset) {

    /** Parses a header value, and never fails. An unrecognized type is neither JSON nor text. */
    public static MediaType of(String header) {
        int semicolon = header.indexOf(';');
        String type =
                (semicolon < 0 ? header : header.substring(0, semicolon))
                        .strip()
                        .toLowerCase(Locale.ROOT);
        return new MediaType(
                type,
                semicolon < 0 ? StandardCharsets.UTF_8 : charset(header.substring(semicolon + 1)));
    }

    private static @Nullable Charset charset(String parameters) {
        for (String parameter : parameters.split(";", -1)) {
            int equalsIndex = parameter.indexOf('=');
            if (equalsIndex > 0
                    && parameter.substring(0, equalsIndex).strip().equalsIgnoreCase("charset")) {
                String name = parameter.substring(equalsIndex + 1).strip();
                if (name.length() > 1 && name.startsWith("\"") && name.endsWith("\"")) {
                    name = name.substring(1, name.length() - 1);
                }
                return encodableCharset(name);
            }
        }
        return StandardCharsets.UTF_8;
    }

    private static @Nullable Charset encodableCharset(String name) {
        try {
            Charset charset = Charset.forName(name);
            return charset.canEncode() ? charset : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    boolean isJson() {
        return type.endsWith("/json") || type.endsWith("+json");
    }

    boolean isText() {
        return type.startsWith("text/");
    }
}
