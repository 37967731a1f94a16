package coterie.http.edge;

import java.util.List;

/**
 * A path as in {@code openapi.json}, with placeholders in braces. It matches raw paths, because
 * {@code a//b} and {@code ../x} are valid keys.
 *
 * @param parts the literals and placeholders, in order
 */
public record PathPattern(String template, List<String> parts) {

    static PathPattern of(String template) {
        return new PathPattern(template, List.of(template.split("(?=\\{)|(?<=})", 0)));
    }

    boolean matches(String path) {
        int position = 0;
        for (int i = 0; i < parts.size() && position >= 0; i++) {
            position = skip(parts.get(i), path, position);
        }
        return position == path.length();
    }

    /**
     * Returns the position after the part, or -1 if the path does not have it. An empty bucket or
     * key matches, so that the route can say what is wrong with it.
     */
    private static int skip(String part, String path, int start) {
        if (part.charAt(0) != '{') {
            return path.startsWith(part, start) ? start + part.length() : -1;
        }
        int slash = path.indexOf('/', start);
        int segmentEnd = slash < 0 ? path.length() : slash;
        return switch (part) {
            case "{bucket}" -> segmentEnd;
            case "{key}" -> path.length();
            case "{id}" -> segmentEnd > start ? segmentEnd : -1;
            case "{name}" -> path.length() > start ? path.length() : -1;
            default -> throw new IllegalStateException(part + " is no placeholder");
        };
    }
}
