package coterie.client;

import coterie.client.internal.AttemptTag;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A get, put or delete of an ordinary key, as an entry of a multiplexed request.
 *
 * @param outerHeaders those that apply to all entries, so only calls with equal ones can share
 * @param fields the entry's JSON object, without its closing brace
 */
record Shareable(Request request, List<Map.Entry<String, String>> outerHeaders, String fields) {

    static final int MAX_BODY_BYTES = 16 * 1024;

    /** A node's limits for a target and its headers are higher, so they need no check here. */
    static final int MAX_FIELD_BYTES = 4 * 1024;

    /** Returns null if the request must be sent alone. */
    static @Nullable Shareable of(Request request) {
        String method = request.method();
        String target = request.target();
        if (request.body().length > MAX_BODY_BYTES
                || target.endsWith("/")
                || target.contains("//")) {
            return null;
        }
        StringBuilder fields = new StringBuilder(128).append("{\"method\":\"").append(method);
        fields.append("\",\"path\":\"").append(target).append('"');
        List<Map.Entry<String, String>> outerHeaders = new ArrayList<>();
        for (Map.Entry<String, String> header : request.headers().entrySet()) {
            String name = header.getKey().toLowerCase(Locale.ROOT);
            Place place = placeOf(name, method);
            if (place == Place.OUTER) {
                outerHeaders.add(Map.entry(header.getKey(), header.getValue()));
            } else if (place == Place.ENTRY && isPlainText(header.getValue())) {
                appendField(fields, name, header.getValue());
            } else {
                return null;
            }
        }
        if (request.body().length > 0) {
            fields.append(",\"length\":").append(request.body().length);
        }
        return fields.length() > MAX_FIELD_BYTES
                ? null
                : new Shareable(request, outerHeaders, fields.toString());
    }

    private enum Place {
        OUTER,
        ENTRY,
        NONE
    }

    private static Place placeOf(String header, String method) {
        return switch (header) {
            case "coterie-context" -> Place.ENTRY;
            case "coterie-overwrite" -> method.equals("GET") ? Place.NONE : Place.ENTRY;
            case "content-type", "coterie-ttl", "coterie-expires" ->
                    method.equals("PUT") ? Place.ENTRY : Place.NONE;
            case "coterie-explain", "coterie-fence", "coterie-request-id", "range" -> Place.NONE;
            default ->
                    header.startsWith("accept")
                                    || header.startsWith("content-")
                                    || header.startsWith("if-")
                            ? Place.NONE
                            : Place.OUTER;
        };
    }

    /** Whether a value means the same in a header and between the quotes of a JSON string. */
    private static boolean isPlainText(String value) {
        for (int i = 0; i < value.length(); i++) {
            char next = value.charAt(i);
            if (next < ' ' || next > '~' || next == '"' || next == '\\') {
                return false;
            }
        }
        return !value.isEmpty() && !value.startsWith(" ") && !value.endsWith(" ");
    }

    private static void appendField(StringBuilder fields, String name, String value) {
        fields.append(",\"").append(name).append("\":\"").append(value).append('"');
    }

    /**
     * @param attempt the value of {@link AttemptTag#HEADER}, or null
     */
    void appendTo(StringBuilder line, @Nullable String attempt) {
        line.append(fields);
        if (attempt != null) {
            appendField(line, "coterie-attempt", attempt);
        }
        line.append('}');
    }

    int sizeBytes() {
        return fields.length() + request.body().length;
    }
}
