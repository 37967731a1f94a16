package coterie.cli.backup;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.transfer.TableRequests;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Adds single items to a table that has others, and counts those that are left out. Thread-safe.
 */
final class ItemRestore {

    /** A table ignores an expiry time that is further in the past. */
    private static final Duration MAX_EXPIRY_AGE = Duration.ofDays(1_826);

    private final DynamoClient client;
    private final TableRequests requests;
    private final @Nullable String timeToLiveAttribute;
    private final AtomicLong expired = new AtomicLong();
    private final AtomicLong kept = new AtomicLong();

    ItemRestore(DynamoClient client, TableRequests requests, @Nullable String timeToLiveAttribute) {
        this.client = client;
        this.requests = requests;
        this.timeToLiveAttribute = timeToLiveAttribute;
    }

    /** Reads first, because a global index rejects some of the items that its table has. */
    void addIfMissing(JsonNode item) {
        List<String> keyNames =
                requests.definition()
                        .description()
                        .path("KeySchema")
                        .findValuesAsString("AttributeName");
        ObjectNode get = requests.request().put("ConsistentRead", true);
        keyNames.forEach(name -> get.withObjectProperty("Key").set(name, item.get(name)));
        JsonNode stored = client.call("GetItem", get).path("Item");
        if (stored.isMissingNode() ? tryCreate(item, keyNames.getFirst()) : stored.equals(item)) {
            countIfExpired(item);
        } else {
            kept.incrementAndGet();
        }
    }

    private boolean tryCreate(JsonNode item, String keyName) {
        ObjectNode put = requests.request().put("ConditionExpression", "attribute_not_exists(#k)");
        put.putObject("ExpressionAttributeNames").put("#k", keyName);
        put.set("Item", item);
        try {
            client.call("PutItem", put);
            return true;
        } catch (ProblemException e) {
            if (e.hasCode("ConditionalCheckFailedException")) {
                return false;
            }
            throw e;
        }
    }

    void countIfExpired(JsonNode item) {
        if (timeToLiveAttribute != null) {
            double ageMillis =
                    System.currentTimeMillis()
                            - 1_000 * item.path(timeToLiveAttribute).path("N").asDouble(0);
            if (ageMillis >= 0 && ageMillis <= MAX_EXPIRY_AGE.toMillis()) {
                expired.incrementAndGet();
            }
        }
    }

    LeftOut leftOut() {
        return new LeftOut(expired.get(), kept.get());
    }
}
