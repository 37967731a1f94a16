package coterie.client.internal;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/** Reads the code of a problem document. */
public final class ProblemCodes {

    private static final String TYPE_PREFIX = "urn:coterie:problem:";

    private ProblemCodes() {}

    /** Returns empty for any other document, such as a proxy's error. */
    public static Optional<String> of(JsonNode document) {
        String type = document.path("type").asText();
        return type.startsWith(TYPE_PREFIX)
                ? Optional.of(type.substring(TYPE_PREFIX.length()))
                : Optional.empty();
    }
}
