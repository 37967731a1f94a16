package coterie.cli.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.util.List;

/**
 * Parses the JSON responses of the admin API, also from a newer node: unknown fields are ignored,
 * and a missing list is empty. Jackson's introspection of records slows start-up, so commands such
 * as {@code get} and {@code put} do not use this class.
 */
public final class AdminDocuments {

    private static final JsonSetter.Value EMPTY = JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY);
    private static final JsonMapper MAPPER =
            JsonMapper.builder()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .withConfigOverride(List.class, lists -> lists.setSetterInfo(EMPTY))
                    .build();

    private AdminDocuments() {}

    public static <T> T read(byte[] json, Class<T> type) {
        JsonNode tree = ResponseJson.parse(json);
        try {
            if (tree.isObject()) {
                return MAPPER.treeToValue(tree, type);
            }
        } catch (JsonProcessingException _) {
            // It is reported below, like JSON that is not an object.
        }
        throw ProblemException.badResponse("the response is not the expected document", null);
    }
}
