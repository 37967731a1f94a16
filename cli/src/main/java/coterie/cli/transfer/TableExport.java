package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.ResponseJson;
import coterie.cluster.environment.Backoff;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Scans a DynamoDB table into the lines that {@link TableImport} reads, one page at a time. */
record TableExport(DynamoClient client, String table, Backoff backoff) {

    /** An import rejects an empty file, which is more often a failed export. */
    static final String NO_ITEMS = "{\"Items\":[]}";

    /** Passes each item's line to the output, and returns the number of items. */
    long writeTo(Consumer<String> output) {
        return writeTo(output, null, _ -> {});
    }

    /**
     * @param after a position from which to continue, or null
     * @param onPage receives the position after each page with items, except the last page
     */
    long writeTo(Consumer<String> output, @Nullable String after, Consumer<? super String> onPage) {
        ObjectNode request = DynamoClient.object().put("TableName", table);
        // Not retried, so that a wrong URL or name is reported at once.
        client.call("DescribeTable", request);
        request.put("ConsistentRead", true);
        if (after != null) {
            request.set("ExclusiveStartKey", ResponseJson.parse(after.getBytes(UTF_8)));
        }
        long items = 0;
        while (true) {
            JsonNode page = scan(request);
            if (!page.path("Items").isArray()) {
                throw ProblemException.badResponse("the response is not a page of items", null);
            }
            for (JsonNode item : page.path("Items")) {
                output.accept("{\"Item\":" + item + "}");
                items++;
            }
            if (!page.hasNonNull("LastEvaluatedKey")) {
                if (items == 0 && after == null) {
                    output.accept(NO_ITEMS);
                }
                return items;
            }
            request.set("ExclusiveStartKey", page.get("LastEvaluatedKey"));
            if (!page.path("Items").isEmpty()) {
                onPage.accept(page.get("LastEvaluatedKey").toString());
            }
        }
    }

    private JsonNode scan(JsonNode request) {
        for (int attempt = 1; ; attempt++) {
            try {
                return client.call("Scan", request);
            } catch (RequestException e) {
                if (e.isNonRetryable() || attempt == TableImport.MAX_ATTEMPTS) {
                    throw e.withSuffix("\nThe export is incomplete.");
                }
            }
            LockSupport.parkNanos(
                    backoff.jitteredDelayNanos(attempt - 1, ThreadLocalRandom.current()));
        }
    }
}
