package coterie.dynamodb;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/** An HTTP status and a JSON body, and the error that they represent, if any. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record DynamoResponse(int status, byte[] body, @Nullable ErrorType error) {
    public static DynamoResponse of(DynamoException error) {
        ObjectNode json =
                DynamoJson.object()
                        .put("__type", "com.amazonaws.dynamodb.v20120810#" + error.type().code())
                        .put("message", error.getMessage());
        switch (error.type()) {
            // The API capitalizes the field name for these errors,
            // and some SDKs read only that spelling.
            case TRANSACTION_CANCELED, TRANSACTION_IN_PROGRESS, IDEMPOTENT_PARAMETER_MISMATCH ->
                    json.put("Message", error.getMessage());
            default -> {}
        }
        error.fields().forEach(json::putPOJO);
        return new DynamoResponse(error.type().status(), DynamoJson.bytes(json), error.type());
    }
}
