package coterie.cli.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;

/** Parses response bodies. A command that parses none avoids the start-up cost of the mapper. */
public final class ResponseJson {

    /** An attribute's name may be longer than Jackson allows by default. */
    public static final JsonMapper MAPPER =
            new JsonMapper(
                    JsonFactory.builder()
                            .streamReadConstraints(
                                    StreamReadConstraints.builder()
                                            .maxNameLength(Integer.MAX_VALUE)
                                            .build())
                            .build());

    private ResponseJson() {}

    public static JsonNode parse(byte[] json) {
        try {
            return MAPPER.readTree(json);
        } catch (IOException e) {
            throw ProblemException.badResponse("the response is not JSON", e);
        }
    }

    /** Returns a missing node for a body that is not JSON, such as a proxy's error page. */
    static JsonNode parseOrMissing(byte[] body) {
        try {
            return MAPPER.readTree(body);
        } catch (IOException _) {
            return MissingNode.getInstance();
        }
    }
}
