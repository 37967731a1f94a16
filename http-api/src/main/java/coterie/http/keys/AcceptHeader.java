package coterie.http.keys;

import coterie.http.keys.body.MediaType;
import coterie.http.keys.body.ObjectDocument;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses an {@code Accept} header to choose between the raw value and the object document. */
final class AcceptHeader {

    private AcceptHeader() {}

    /**
     * Whether the header names the object document explicitly, with a quality at least that of the
     * value's type. Otherwise the raw value is served, even if the header excludes its type.
     *
     * @param accept the header's value, or null
     * @param contentType the type of the stored value
     */
    static boolean prefersObjectDocument(@Nullable String accept, String contentType) {
        if (accept == null
                || !accept.toLowerCase(Locale.ROOT).contains(ObjectDocument.CONTENT_TYPE)) {
            return false;
        }
        String type = MediaType.of(contentType).type();
        String wildcardType = type.substring(0, Math.max(0, type.indexOf('/'))) + "/*";
        double documentQuality = 0;
        double valueQuality = 0;
        int bestSpecificity = 0;
        for (String range : accept.split(",", -1)) {
            int semicolon = range.indexOf(';');
            String name =
                    (semicolon < 0 ? range : range.substring(0, semicolon))
                            .strip()
                            .toLowerCase(Locale.ROOT);
            double quality = semicolon < 0 ? 1 : quality(range.substring(semicolon + 1));
            if (name.equals(ObjectDocument.CONTENT_TYPE)) {
                documentQuality = Math.max(documentQuality, quality);
            }
            int specificity =
                    name.equals(type)
                            ? 3
                            : name.equals(wildcardType) ? 2 : name.equals("*/*") ? 1 : 0;
            if (specificity > bestSpecificity) {
                bestSpecificity = specificity;
                valueQuality = quality;
            }
        }
        return documentQuality > 0 && documentQuality >= valueQuality;
    }

    private static double quality(String parameters) {
        for (String parameter : parameters.split(";", -1)) {
            String text = parameter.strip().toLowerCase(Locale.ROOT);
            if (text.startsWith("q=")) {
                try {
                    return Math.clamp(Double.parseDouble(text.substring(2).strip()), 0, 1);
                } catch (NumberFormatException e) {
                    return 0;
                }
            }
        }
        return 1;
    }
}
