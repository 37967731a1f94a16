package coterie.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.Request;
import coterie.client.Response;
import coterie.verify.VerificationResults.Guarantee;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A client that sends no context and no consistency header, changes nodes with each request, and
 * compares the responses with a map. Not thread-safe.
 *
 * <p>A key leaves the map during each write, and returns only after a complete acknowledgement,
 * because any other write may still take effect later.
 */
final class PlainClient {

    private static final int KEYS = 16;
    private static final int DAY_SECONDS = 86_400;

    private final List<Coterie> nodes;
    private final String bucket;
    private final String prefix;
    private final RandomGenerator random;
    private final VerificationResults results;
    private final Map<String, Expected> model = new TreeMap<>();
    private int keyCount;
    private int requestCount;
    private boolean hasWritten;

    /**
     * @param value null if the key is absent
     * @param expiry null unless a touch was the last change
     */
    private record Expected(@Nullable String value, @Nullable Instant expiry) {
        static final Expected ABSENT = new Expected(null, null);

        @Override
        public String toString() {
            return value == null ? "absent" : value + (expiry == null ? "" : " until " + expiry);
        }
    }

    /**
     * @param nodes clients that do not retry, since an earlier attempt could take effect late
     */
    PlainClient(
            List<Coterie> nodes,
            String bucket,
            String prefix,
            RandomGenerator random,
            VerificationResults results) {
        this.nodes = nodes;
        this.bucket = bucket;
        this.prefix = prefix;
        this.random = random;
        this.results = results;
    }

    /** Sends one or two requests, and throws if one fails. */
    void step() {
        while (model.size() < KEYS) {
            model.put(prefix + keyCount++, Expected.ABSENT);
        }
        String key = List.copyOf(model.keySet()).get(random.nextInt(KEYS));
        switch (random.nextInt(8)) {
            case 0, 1, 2 -> change(key);
            case 3 -> touch(key);
            case 4 -> raceWithTouch(key);
            case 5 -> list();
            default -> read(key);
        }
    }

    /** All keys that may have been written. */
    List<String> keys() {
        return IntStream.range(0, keyCount).mapToObj(number -> prefix + number).toList();
    }

    boolean hasWritten() {
        return hasWritten;
    }

    /** Writes an absent key, and overwrites or deletes any other. */
    private void change(String key) {
        Expected before = Objects.requireNonNull(model.remove(key));
        String value = before.value() != null && random.nextBoolean() ? null : "v" + requestCount;
        Request request =
                value == null
                        ? Request.of("DELETE", path(key))
                        : Request.of("PUT", path(key))
                                .withBody("text/plain", value.getBytes(UTF_8))
                                .with("Coterie-Overwrite", before.value() == null ? null : "true");
        if (isComplete(send(request).join().successful())) {
            model.put(key, new Expected(value, null));
            hasWritten = true;
        }
    }

    private void touch(String key) {
        Expected before = Objects.requireNonNull(model.remove(key));
        Instant expiry = drawExpiry();
        Response response = sendTouch(key, expiry).join();
        if (response.status() == 409) {
            // A write through a replica that missed a delete leaves the tombstone as a sibling.
            model.put(key, before);
            read(key);
        } else if (isComplete(successfulOrAbsent(response))) {
            model.put(key, new Expected(before.value(), expiry));
            check(
                    key,
                    (response.status() == 404) == (before.value() == null),
                    "a touch returned " + response.status());
        }
    }

    /** In either order, the other request decides the value. */
    private void raceWithTouch(String key) {
        CompletableFuture<Response> touch = sendTouch(key, drawExpiry());
        change(key);
        Expected after = model.remove(key);
        Response response = touch.join();
        if (after != null
                && (response.status() == 409 || isComplete(successfulOrAbsent(response)))) {
            model.put(key, after);
        }
    }

    /** Earlier or later than the current expiry, but never within the run. */
    private Instant drawExpiry() {
        return Instant.now()
                .truncatedTo(ChronoUnit.SECONDS)
                .plusSeconds(random.nextInt(DAY_SECONDS, 2 * DAY_SECONDS));
    }

    private CompletableFuture<Response> sendTouch(String key, Instant expiry) {
        return send(Request.of("PATCH", path(key)).with("Coterie-Expires", expiry.toString()));
    }

    private void read(String key) {
        Expected expected = Objects.requireNonNull(model.get(key));
        Response response =
                send(Request.of("GET", path(key))
                                .with("Accept", "application/vnd.coterie.object+json"))
                        .join();
        if (isComplete(successfulOrAbsent(response))) {
            List<JsonNode> values = response.json().findParents("text");
            check(
                    key,
                    expected.value() == null
                            ? values.isEmpty()
                            : values.size() == 1 && matches(values.getFirst(), expected),
                    "a read returned " + values);
        }
    }

    private static boolean matches(JsonNode sibling, Expected expected) {
        return sibling.path("text").asString().equals(expected.value())
                && (expected.expiry() == null
                        || (sibling.has("expiresAt")
                                && Instant.parse(sibling.path("expiresAt").asString())
                                        .equals(expected.expiry())));
    }

    private void list() {
        Set<String> listed = new TreeSet<>();
        String after = "";
        do {
            Response page =
                    send(Request.of("GET", "/v1/kv/" + bucket + "?prefix=" + prefix + after))
                            .join();
            if (!isComplete(page.successful())) {
                return;
            }
            JsonNode document = page.json();
            document.path("keys").forEach(key -> listed.add(key.asString()));
            after = document.hasNonNull("next") ? "&after=" + document.path("next").asString() : "";
        } while (!after.isEmpty());
        new TreeMap<>(model)
                .forEach((key, expected) ->
                        check(
                                key,
                                listed.contains(key) == (expected.value() != null),
                                listed.contains(key) ? "it was listed" : "it was not listed"));
    }

    /** A key with a violation is not used again, so that it can be inspected. */
    private void check(String key, boolean isCorrect, String actual) {
        results.recordCheck(
                Guarantee.PLAIN_REQUESTS,
                isCorrect ? null : key + " should be " + model.remove(key) + ", but " + actual);
    }

    private static Response successfulOrAbsent(Response response) {
        return response.status() == 404 ? response : response.successful();
    }

    /** A quorum with a fallback need not overlap other quorums. */
    private static boolean isComplete(Response response) {
        return response.header("Coterie-Partial") == null
                && response.header("Coterie-Partial-Read") == null
                && !String.valueOf(response.header("Coterie-Replicas")).contains("(for ");
    }

    /** Skips a node that is down, but tries it each time, to reach it as soon as it is back. */
    private CompletableFuture<Response> send(Request request) {
        int first = requestCount++;
        CompletableFuture<Response> response = nodes.get(first % nodes.size()).send(request);
        Coterie next = nodes.get((first + 1) % nodes.size());
        return response.exceptionallyCompose(failure ->
                failure.getCause() instanceof CoterieException cause && !cause.mayHaveApplied()
                        ? next.send(request)
                        : response);
    }

    private String path(String key) {
        return "/v1/kv/" + bucket + "/" + key;
    }
}
