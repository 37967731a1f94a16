package coterie.dynamodb.store;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.ErrorType;
import coterie.ring.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Builds the {@code TransactionCanceledException}, which has a reason for each action. */
public final class TransactionCancellation {
    private TransactionCancellation() {}

    /**
     * Returns the results of a step for each action, or cancels the transaction if any step throws.
     */
    public static <T> List<T> mapOrCancel(int actionCount, IntFunction<T> step) {
        List<T> results = new ArrayList<>();
        ArrayNode reasons = DynamoJson.array();
        for (int i = 0; i < actionCount; i++) {
            ObjectNode reason = reasons.addObject().put("Code", "None");
            try {
                results.add(step.apply(i));
            } catch (DynamoException rejected) {
                reason.put(
                                "Code",
                                rejected.type() == ErrorType.VALIDATION
                                        ? "ValidationError"
                                        : "ConditionalCheckFailed")
                        .put("Message", rejected.getMessage());
                rejected.fields().forEach(reason::putPOJO);
            }
        }
        if (results.size() < actionCount) {
            throw of(reasons);
        }
        return results;
    }

    /**
     * If the contended key is not an item's, it is the request token's key, so the conflict is with
     * another attempt of the same request.
     */
    static DynamoException conflictAt(List<Key> items, Key contended) {
        if (!items.contains(contended)) {
            return new DynamoException(
                    ErrorType.TRANSACTION_IN_PROGRESS,
                    "The transaction with the given request token is already in progress");
        }
        ArrayNode reasons = DynamoJson.array();
        for (Key key : items) {
            ObjectNode reason = reasons.addObject().put("Code", "None");
            if (key.equals(contended)) {
                reason.put("Code", "TransactionConflict")
                        .put("Message", "Transaction is ongoing for the item");
            }
        }
        return of(reasons);
    }

    private static DynamoException of(ArrayNode reasons) {
        return new DynamoException(
                ErrorType.TRANSACTION_CANCELED,
                "Transaction cancelled, please refer cancellation reasons for specific reasons "
                        + reasons.findValuesAsString("Code"),
                Map.of("CancellationReasons", reasons));
    }
}
