package coterie.http.protocol;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * The raw target of a request. It is neither decoded nor normalized, because {@code a//b} and
 * {@code ../x} are valid keys.
 *
 * @param path the part before the first {@code ?}
 * @param query the part after it, or empty
 */
public record RequestTarget(String path, String query) {

    /**
     * Splits a target into path and query. The scheme and host of an absolute target ({@code
     * http://host/path}) are ignored.
     */
    public static RequestTarget of(String uri) {
        String target = uri;
        if (!uri.startsWith("/") && uri.contains("://")) {
            int slash = uri.indexOf('/', uri.indexOf("://") + 3);
            target = slash < 0 ? "/" : uri.substring(slash);
        }
        int queryStart = target.indexOf('?');
        return queryStart < 0
                ? new RequestTarget(target, "")
                : new RequestTarget(
                        target.substring(0, queryStart), target.substring(queryStart + 1));
    }

    /**
     * The query parameters, with their values decoded once. A {@code +} is a space, as HTML forms
     * and most HTTP libraries write it.
     *
     * @throws RequestRejectedException if a name is not allowed or is repeated, or an escape is
     *     malformed
     */
    public QueryParameters parseAllowedParameters(Set<String> allowedNames) {
        if (query.isEmpty()) {
            return QueryParameters.NONE;
        }
        Map<String, byte[]> parameters = new LinkedHashMap<>();
        for (String part : query.replace('+', ' ').split("&", -1)) {
            if (part.isEmpty()) {
                continue;
            }
            int equalsIndex = part.indexOf('=');
            int end = equalsIndex < 0 ? part.length() : equalsIndex;
            String name =
                    new String(
                            PercentEncoding.decodeTarget(
                                    part, 0, end, "the query's '" + part + "'"),
                            StandardCharsets.UTF_8);
            if (!allowedNames.contains(name)) {
                throw RequestRejectedException.badRequest(
                        "query parameter '"
                                + name
                                + "' is unknown here; allowed: "
                                + (allowedNames.isEmpty()
                                        ? "none"
                                        : String.join(
                                                ", ", allowedNames.stream().sorted().toList())));
            }
            int from = Math.min(end + 1, part.length());
            byte[] value =
                    PercentEncoding.decodeTarget(
                            part, from, part.length(), "query parameter " + name);
            if (parameters.put(name, value) != null) {
                throw RequestRejectedException.badRequest(
                        "query parameter '" + name + "' is given twice");
            }
        }
        return new QueryParameters(parameters);
    }
}
