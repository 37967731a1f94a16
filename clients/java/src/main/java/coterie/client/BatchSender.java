package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.client.Batch.Item;
import coterie.client.Batch.Kind;
import coterie.client.Batch.Result;
import coterie.client.RequestDispatcher.Mode;
import coterie.client.internal.AttemptTag;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;

/**
 * Sends requests of a {@link Batch} whose order is free as one or more HTTP requests, called parts,
 * and retries the failed items that are safe to retry. A part is a list of indexes into the batch's
 * items.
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

    private final InstantSource clock;
    private final List<Item> items;
    private final Result[] results;

    /** For each item, a target whose first replica gets it. */
    private final String[] routes;

    private final BiConsumer<Integer, @Nullable CoterieException> listener;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /**
     * @param listener receives an item's index whenever its outcome changes, with null for a
     *     success. A write that is in flight counts as failed, in case the batch is cancelled.
     */
    BatchSender(
            InstantSource clock,
            List<Item> items,
            BiConsumer<Integer, @Nullable CoterieException> listener) {
        this.listener = listener;
        this.clock = clock;
        this.items = items;
        this.results = new Result[items.size()];
        this.routes = new String[items.size()];
    }

    /** Options apply to a whole HTTP request. */
    private record Group(@Nullable Endpoint replica, ViewOptions options) {}

    /** With direct routing, each key goes to one of its replicas, and those work in parallel. */
    CompletableFuture<List<Result>> send() {
        Map<Group, List<Integer>> groups = new LinkedHashMap<>();
        Set<@Nullable Endpoint> used = new HashSet<>();
        for (int i = 0; i < items.size(); i++) {
            ClientView view = items.get(i).view();
            routes[i] = items.get(i).target();
            Endpoint replica = chooseReplica(view.replicasOf(routes[i]), used);
            used.add(replica);
            List<Integer> group =
                    groups.computeIfAbsent(
                            new Group(replica, view.options()), _ -> new ArrayList<>());
            group.add(i);
            routes[i] = routes[group.get(0)];
        }
        CompletableFuture<Void> all =
                CompletableFuture.allOf(
                        groups.values().stream()
                                .map(this::sendInOrder)
                                .toArray(CompletableFuture<?>[]::new));
        Cancellation.propagate(all, ended);
        return Cancellation.map(all, _ -> List.of(results));
    }

    /**
     * Each HTTP request has a cost, so a batch that fits into one prefers replicas that it uses.
     */
    private @Nullable Endpoint chooseReplica(
            List<Endpoint> replicas, Set<@Nullable Endpoint> used) {
        if (items.size() <= MAX_PART_REQUESTS) {
            for (Endpoint replica : replicas) {
                if (used.contains(replica)) {
                    return replica;
                }
            }
        }
        return replicas.isEmpty() ? null : replicas.get(0);
    }

    /** Chains plain stages, which complete without recursion however many parts there are. */
    private CompletableFuture<Void> sendInOrder(List<Integer> group) {
        CompletableFuture<Void> sent = CompletableFuture.completedFuture(null);
        for (List<Integer> part : splitIntoParts(group)) {
            sent = sent.thenCompose(_ -> ended.isDone() ? ended : send(part));
        }
        return sent;
    }

    private CompletableFuture<Void> send(List<Integer> part) {
        return endWithBatch(send(part, 1));
    }

    private ClientView viewOf(List<Integer> part) {
        return items.get(part.getFirst()).view();
    }

    private <T> CompletableFuture<T> endWithBatch(CompletableFuture<T> step) {
        Cancellation.propagate(ended, step);
        return step;
    }

    private List<List<Integer>> splitIntoParts(List<Integer> group) {
        List<List<Integer>> parts = new ArrayList<>();
        List<Integer> part = List.of();
        long bytes = 0;
        for (int i : group) {
            byte[] line = items.get(i).line();
            if (line == null) {
                store(i, new Result(items.get(i), List.of(), null, null), false);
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

    private CompletableFuture<Void> send(List<Integer> requests, int attempt) {
        List<Integer> part = failExpired(requests);
        if (part.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        ClientView client = viewOf(part);
        boolean isRead = part.stream().allMatch(i -> items.get(i).isRead());
        AttemptTag tag = !isRead && client.allowsResends() ? new AttemptTag(clock) : null;
        List<Line> lines = part.stream().map(i -> beginAttempt(i, tag)).toList();
        Request request =
                Request.of("POST", "/v1/batch")
                        .with(Bucket.OVERWRITE_HEADER, "false")
                        .withBody("application/x-ndjson", nextBody(lines));
        ClientView partClient =
                client.withTimeout(
                        client.timeout().multipliedBy(1 + part.size() / REQUESTS_PER_TIMEOUT));
        CallPlan plan =
                new CallPlan(
                        isRead
                                ? Set.of(Mode.READ_ONLY)
                                : client.resendsWrites() ? Set.of(Mode.TAGGED) : Set.of(),
                        // A retry does not insist on the replica that has failed.
                        attempt == 1 ? routes[part.get(0)] : request.target(),
                        tag,
                        part.stream().anyMatch(this::isUnknown) ? () -> nextBody(lines) : null,
                        null);
        CoterieException cancelled =
                new CoterieException(0, "interrupted", "the batch was cancelled", true, null);
        part.stream()
                .filter(i -> !items.get(i).isRead())
                .forEach(i -> listener.accept(i, cancelled));
        CompletableFuture<Response> sent = endWithBatch(partClient.send(request, plan));
        CompletableFuture<Supplier<CompletableFuture<Void>>> next =
                sent.handle((response, failure) -> {
                    if (failure == null && shouldHalve(part, response)) {
                        return () -> sendHalves(part);
                    }
                    List<Integer> candidates =
                            failure == null
                                    ? recordResults(part, response)
                                    : recordFailure(part, CoterieException.of(failure));
                    return () -> retry(candidates, attempt);
                });
        return Cancellation.compose(next, Supplier::get);
    }

    /**
     * A request in a part.
     *
     * @param resent the tag of the earlier attempts, or null if none may have applied
     */
    private record Line(Item item, @Nullable AttemptTag resent) {}

    private Line beginAttempt(int i, @Nullable AttemptTag tag) {
        Item item = items.get(i);
        if (isUnknown(i)) {
            return new Line(item, item.tag().get());
        }
        item.tag().set(tag);
        return new Line(item, null);
    }

    private static byte[] nextBody(List<Line> lines) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (Line line : lines) {
            body.write('{');
            if (line.resent() != null) {
                // Additive updates of one key can share a part, and must not share an attempt id.
                // They have request ids.
                String attempt = line.resent().resend(line.item().kind() != Kind.ADDITIVE);
                body.writeBytes(("\"attempt\":\"" + attempt + "\",").getBytes(UTF_8));
            }
            byte[] json = Objects.requireNonNull(line.item().line());
            body.write(json, 1, json.length - 1);
        }
        return body.toByteArray();
    }

    /** Returns the other requests. */
    private List<Integer> failExpired(List<Integer> requests) {
        List<Integer> others = new ArrayList<>();
        for (int i : requests) {
            if (isUnknown(i) && items.get(i).isTooOldToResend()) {
                store(
                        i,
                        new Result(items.get(i), List.of(), null, CoterieException.idExpired()),
                        false);
            } else {
                others.add(i);
            }
        }
        return others;
    }

    /** A proxy or a node may have a lower limit, which must fail only a request that exceeds it. */
    private static boolean shouldHalve(List<Integer> part, Response response) {
        return response.status() == 413
                && part.size() > 1
                && !response.earlierAttemptMayHaveApplied();
    }

    private CompletableFuture<Void> sendHalves(List<Integer> part) {
        int middle = part.size() / 2;
        return send(part.subList(0, middle))
                .thenCompose(_ -> ended.isDone() ? ended : send(part.subList(middle, part.size())));
    }

    private CompletableFuture<Void> retry(List<Integer> candidates, int attempt) {
        List<Integer> retries = candidates.stream().filter(this::canRetry).toList();
        return retries.isEmpty() || attempt >= viewOf(retries).attempts()
                ? CompletableFuture.completedFuture(null)
                : Cancellation.compose(
                        Threads.pause(RETRY_PAUSE.plus(RetryPauses.afterFailure(attempt))),
                        _ -> send(retries, attempt + 1));
    }

    /**
     * Marks every request of the part as failed. Returns an empty retry list, because the
     * dispatcher has already retried the HTTP request if that was safe.
     */
    private List<Integer> recordFailure(List<Integer> part, CoterieException failure) {
        for (int i : part) {
            Item item = items.get(i);
            store(
                    i,
                    new Result(
                            item,
                            List.of(),
                            null,
                            item.isRead() ? failure.asNotApplied() : failure),
                    false);
        }
        return List.of();
    }

    private void store(int i, Result result, boolean wasPartResent) {
        boolean wasResent = !items.get(i).isRead() && (wasPartResent || isUnknown(i));
        if (wasResent) {
            items.get(i).view().options().resends().report();
        }
        results[i] = wasResent ? result.afterResend(isUnknown(i) ? lastFailure(i) : null) : result;
        listener.accept(i, results[i].failure().orElse(null));
    }

    /** In this flush, or else in an earlier one. */
    private @Nullable CoterieException lastFailure(int i) {
        return results[i] == null ? items.get(i).failure() : results[i].failure().orElse(null);
    }

    private boolean isUnknown(int i) {
        CoterieException failure = lastFailure(i);
        return failure != null && failure.mayHaveApplied();
    }

    /** Stores the results, and returns the requests to consider for a retry. */
    private List<Integer> recordResults(List<Integer> part, Response response) {
        if (response.status() != 200) {
            return recordFailure(part, response.problem());
        }
        byte[] body = response.body();
        int position = 0;
        try (JsonParser parser = DocumentCodec.JSON.createParser(body)) {
            for (; position < part.size(); position++) {
                int i = part.get(position);
                Result result = readResult(items.get(i), parser, response);
                store(i, result, response.earlierAttemptMayHaveApplied());
            }
        } catch (IOException | JacksonException e) {
            return recordFailure(
                    part.subList(position, part.size()),
                    CoterieException.unreachable("the response is incomplete", e, true));
        }
        return part;
    }

    private Result readResult(Item item, JsonParser parser, Response response) throws IOException {
        int status = 0;
        String context = null;
        JsonNode problem = null;
        boolean isPartial = false;
        String partialRead = null;
        List<StoredValue> values = item.value() == null ? List.of() : List.of(item.value());
        parser.nextToken();
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            String name = parser.currentName();
            parser.nextToken();
            switch (name) {
                case "status" -> status = parser.getIntValue();
                case "partial" -> isPartial = parser.getValueAsBoolean();
                case "partialRead" -> partialRead = parser.getString();
                case "context" -> context = parser.getString();
                case "problem" -> problem = parser.readValueAsTree();
                case "siblings" -> values = DocumentCodec.readSiblings(parser, response.body());
                default -> parser.skipChildren();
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
                    CoterieException.of(status, problem, item.isRead(), false)
                            .resentAfter(response.earlierFailures()));
        }
        // A partial read or map update has only partialRead.
        boolean isRejected =
                isPartial
                        ? !item.view().acceptsPartial(partialRead, item.value() == null)
                        : partialRead != null && !item.isRead() && item.view().failsOnPartial();
        if (isRejected) {
            return new Result(item, List.of(), null, CoterieException.partial());
        }
        Result result = new Result(item, values, context, null);
        return isPartial || partialRead != null ? result.asPartial() : result;
    }

    private boolean canRetry(int i) {
        return (!isUnknown(i) || items.get(i).view().resendsWrites())
                && results[i]
                        .failure()
                        .filter(failure -> CoterieException.isRetriable(failure.status()))
                        .isPresent();
    }
}
