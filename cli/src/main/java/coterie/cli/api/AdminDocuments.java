package coterie.cli.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Parses the JSON responses of the admin API, also from a newer node: unknown fields are ignored,
 * and a missing list is empty. Jackson's introspection of records slows start-up, so commands such
 * as {@code get} and {@code put} do not use this class.
 */
public final class AdminDocuments {

    private static final JsonSetter.Value EMPTY = JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY);
    private static final JsonMapper MAPPER =
            JsonMapper.builderWithJackson2Defaults()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .withConfigOverride(List.class, lists -> lists.setNullHandling(EMPTY))
                    .build();

    private AdminDocuments() {}

    public static <T> T read(byte[] json, Class<T> type) {
        JsonNode tree = ResponseJson.parse(json);
        try {
            if (tree.isObject()) {
                return MAPPER.treeToValue(tree, type);
            }
        } catch (JacksonException _) {
            // It is reported below, like JSON that is not an object.
        }
        throw ProblemException.badResponse("the response is not the expected document", null);
    }
}
