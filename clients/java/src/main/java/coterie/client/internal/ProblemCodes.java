package coterie.client.internal;

import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Reads the code of a problem document. */
public final class ProblemCodes {

    private static final String TYPE_PREFIX = "urn:coterie:problem:";

    private ProblemCodes() {}

    /** Returns empty for any other document, such as a proxy's error. */
    public static Optional<String> of(JsonNode document) {
        String type = document.path("type").asString("");
        return type.startsWith(TYPE_PREFIX)
                ? Optional.of(type.substring(TYPE_PREFIX.length()))
                : Optional.empty();
    }
}
