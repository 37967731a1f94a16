package coterie.cli.api;

import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/** Parses response bodies. A command that parses none avoids the start-up cost of the mapper. */
public final class ResponseJson {

    /** An attribute's name may be longer, and a value deeper, than Jackson allows by default. */
    public static final JsonMapper MAPPER =
            JsonMapper.builder(
                            JsonFactory.builderWithJackson2Defaults()
                                    .streamReadConstraints(
                                            StreamReadConstraints.builder()
                                                    .maxNameLength(Integer.MAX_VALUE)
                                                    .maxNestingDepth(2_000)
                                                    .build())
                                    .build())
                    .configureForJackson2()
                    .build();

    private ResponseJson() {}

    public static JsonNode parse(byte[] json) {
        try {
            return MAPPER.readTree(json);
        } catch (JacksonException e) {
            throw ProblemException.badResponse("the response is not JSON", e);
        }
    }

    /** Returns a missing node for a body that is not JSON, such as a proxy's error page. */
    static JsonNode parseOrMissing(byte[] body) {
        try {
            return MAPPER.readTree(body);
        } catch (JacksonException _) {
            return MissingNode.getInstance();
        }
    }
}
