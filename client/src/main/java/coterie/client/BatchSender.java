package coterie.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import coterie.client.Batch.Item;
import coterie.client.Batch.Result;
import coterie.client.RequestDispatcher.Mode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends a {@link Batch} as one or more HTTP requests, called parts, and retries the failed items
 * that are safe to retry. A part is a list of indexes into the batch's items.
 */
final class BatchSender {

    private static final int MAX_PART_REQUESTS = 1_000;

    /** Below the default body limit of common proxies. A larger request is sent alone. */
    private static final int MAX_PART_BYTES = 1_000_000;

    /**
     * A part's timeout is the client's timeout, extended by the same amount for every 256 requests
     * in the part.
     */
    private static final int REQUESTS_PER_TIMEOUT = 256;

    /** Matches the {@code Retry-After} that a node sends for a single request. */
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final Coterie client;
    private final List<Item> items;
    private final Result[] results;

    BatchSender(Coterie client, List<Item> items) {
        this.client = client;
        this.items = items;
        this.results = new Result[items.size()];
    }

    CompletableFuture<List<Result>> send() {
        CompletableFuture<Void> sent = CompletableFuture.completedFuture(null);
        for (List<Integer> part : splitIntoParts()) {
            sent = sent.thenCompose(ignored -> send(part, 1));
        }
        return sent.thenApply(ignored -> List.of(results));
    }

    private List<List<Integer>> splitIntoParts() {
        List<List<Integer>> parts = new ArrayList<>();
        List<Integer> part = List.of();
        long bytes = 0;
        for (int i = 0; i < items.size(); i++) {
            byte[] line = items.get(i).line();
            if (line == null) {
                results[i] = new Result(items.get(i), List.of(), null, null);
                continue;
            }
            if (part.isEmpty()
                    || part.size() == MAX_PART_REQUESTS
                    || bytes + line.length > MAX_PART_BYTES) {
                part = new ArrayList<>();
                parts.add(part);
                bytes = 0;
            }
            part.add(i);
            bytes += line.length;
        }
        return parts;
    }

    private CompletableFuture<Void> send(List<Integer> part, int attempt) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        part.forEach(i -> body.writeBytes(Objects.requireNonNull(items.get(i).line())));
        Request request =
                Request.of("POST", "/v1/batch")
                        .with(Bucket.OVERWRITE_HEADER, "false")
                        .withBody("application/x-ndjson", body.toByteArray());
        Coterie partClient =
                client.withTimeout(
                        client.timeout().multipliedBy(1 + part.size() / REQUESTS_PER_TIMEOUT));
        boolean isRead = part.stream().allMatch(i -> items.get(i).isRead());
        return (isRead ? partClient.send(request, Mode.READ_ONLY) : partClient.send(request))
                .handle((response, failure) ->
                        failure == null
                                ? recordResults(part, response)
                                : recordFailure(part, CoterieException.of(failure)))
                .thenCompose(retries ->
                        retries.isEmpty() || attempt >= client.attempts()
                                ? CompletableFuture.completedFuture(null)
                                : Threads.pause(RETRY_PAUSE.plus(RetryPauses.afterFailure(attempt)))
                                        .thenCompose(ignored -> send(retries, attempt + 1)));
    }

    /**
     * Marks every request of the part as failed. Returns an empty retry list, because the
     * dispatcher has already retried the HTTP request if that was safe.
     */
    private List<Integer> recordFailure(List<Integer> part, CoterieException failure) {
        for (int i : part) {
            Item item = items.get(i);
            results[i] =
                    new Result(
                            item,
                            List.of(),
                            null,
                            item.isRead() ? failure.asNotApplied() : failure);
        }
        return List.of();
    }

    /** Stores the results, and returns the requests to send again. */
    private List<Integer> recordResults(List<Integer> part, Response response) {
        if (response.status() != 200) {
            return recordFailure(part, response.problem());
        }
        byte[] body = response.body();
        int from = 0;
        for (int position = 0; position < part.size(); position++) {
            int to = from;
            while (to < body.length && body[to] != '\n') {
                to++;
            }
            try {
                results[part.get(position)] =
                        parseResult(
                                items.get(part.get(position)), Arrays.copyOfRange(body, from, to));
            } catch (IOException | UncheckedIOException e) {
                return recordFailure(
                        part.subList(position, part.size()),
                        CoterieException.unreachable("the response is incomplete", e, true));
            }
            from = Math.min(to + 1, body.length);
        }
        return retriableRequests(part);
    }

    private static Result parseResult(Item item, byte[] line) throws IOException {
        int status = 0;
        String context = null;
        JsonNode problem = null;
        try (JsonParser parser = DocumentCodec.JSON.createParser(line)) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                parser.nextToken();
                switch (name) {
                    case "status" -> status = parser.getIntValue();
                    case "partial" -> {
                        return new Result(item, List.of(), null, CoterieException.partial());
                    }
                    case "context" -> context = parser.getText();
                    case "problem" -> problem = parser.readValueAsTree();
                    default -> parser.skipChildren();
                }
            }
        }
        if (status == 0) {
            throw new IOException("a result has no status");
        }
        boolean isAbsent = status == 404 && item.isRead();
        if (problem != null && !isAbsent) {
            return new Result(
                    item,
                    List.of(),
                    null,
                    CoterieException.of(status, problem, item.isRead(), false));
        }
        return new Result(item, values(item.value(), line), context, null);
    }

    private static List<byte[]> values(byte @Nullable [] writtenValue, byte[] line) {
        return writtenValue != null
                ? List.of(writtenValue)
                : DocumentCodec.readEntries(line).stream()
                        .flatMap(sibling -> sibling.value().stream())
                        .toList();
    }

    /**
     * A request is not retried once a later request for the same key has run, because that would
     * reorder them.
     */
    private List<Integer> retriableRequests(List<Integer> part) {
        List<Integer> retries = new ArrayList<>();
        Set<List<String>> keysWithLaterResult = new HashSet<>();
        for (int position = part.size() - 1; position >= 0; position--) {
            int i = part.get(position);
            List<String> key = List.of(items.get(i).bucket().name(), items.get(i).key());
            boolean canRetry =
                    results[i]
                            .failure()
                            .filter(failure ->
                                    CoterieException.isTransient(failure.status())
                                            && !failure.mayHaveApplied())
                            .isPresent();
            if (canRetry && !keysWithLaterResult.contains(key)) {
                retries.add(0, i);
            } else {
                keysWithLaterResult.add(key);
            }
        }
        return retries;
    }
}
