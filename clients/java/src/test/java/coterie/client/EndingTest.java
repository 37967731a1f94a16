package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Ending a call ends all of it. The client has one connection and no timeout in reach, so a request
 * that stays behind blocks the next one.
 */
@Isolated("runs the garbage collector")
class EndingTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Versioned<String> SEEN = new Versioned<>("k", Optional.of("v"), "seen");
    private static final Request NEXT = Request.of("GET", "/next");

    @AutoClose private final MockNode node = new MockNode();

    @AutoClose
    private final Coterie client =
            node.builder().maxConnections(1).timeout(Duration.ofDays(1)).build();

    private final Bucket<String> bucket = client.bucket("b", Codec.TEXT, String::concat);
    private final StrongBucket<String> strong = client.strongBucket("b", Codec.TEXT);
    private final MapBucket maps = client.maps("b");

    EndingTest() throws IOException {}

    private void assertEndsDuring(String request, Supplier<CompletableFuture<?>> call)
            throws InterruptedException {
        node.received.clear();
        node.holds = line -> line.contains(request);
        CompletableFuture<?> result = call.get();
        node.awaitCount(request, 1);
        int sent = node.received.size();
        assertThat(result.cancel(false)).isTrue();
        client.send(NEXT).join();
        assertThat(node.received).hasSize(sent + 1);
    }

    @Test
    void everyCallOfOneStepFreesItsConnection() throws InterruptedException {
        List<Supplier<CompletableFuture<?>>> calls =
                List.of(
                        () -> bucket.get("k"),
                        () -> bucket.expiresAt("k"),
                        () -> bucket.keys("", null),
                        () -> bucket.range(Range.prefix("a/")),
                        () -> bucket.changes("c", ChangeOptions.DEFAULT),
                        () -> strong.get("k"),
                        () -> strong.expiresAt("k"),
                        () -> strong.keys("", null),
                        () -> strong.range(Range.prefix("a/")),
                        () -> strong.changes("c", ChangeOptions.DEFAULT),
                        () -> maps.get("k"),
                        () -> maps.expiresAt("k"),
                        () -> maps.keys("", null),
                        () -> maps.range(Range.prefix("a/")),
                        () -> maps.changes("c", ChangeOptions.DEFAULT),
                        () -> bucket.put(SEEN, "v"),
                        () -> bucket.delete(SEEN),
                        () -> bucket.touch("k", HOUR),
                        () -> bucket.watch(SEEN),
                        () -> bucket.deleteAll(),
                        () -> strong.put(SEEN, "v"),
                        () -> strong.delete(SEEN),
                        () -> strong.touch("k", HOUR),
                        () -> strong.watch(SEEN),
                        () -> strong.deleteAll(),
                        () -> bucket.tracked(view -> view.add("k", "v")),
                        () -> strong.snapshot("k"),
                        () -> maps.update("k", map -> map.enable("a")),
                        () -> client.transaction().commit(),
                        () -> client.batch().add(bucket, "k", "v").sendOrFail(),
                        () -> client.properties("b"),
                        () -> client.updateProperties("b", PropertyChanges.NONE),
                        () -> client.deleteProperties("b"),
                        () -> client.open(Request.of("POST", "/v1/any")));
        for (var call : calls) {
            assertEndsDuring("/v1/", call);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyCallOfTwoStepsEndsInEither(boolean hasRead) throws InterruptedException {
        node.documents.put("/v1/snapshot", "{'keys':[{'key':'k'}]}");
        StrongKey<String> key = strong.key("k");
        assertEndsDuring(hasRead ? "PUT" : "GET /v1", () -> bucket.update("k", old -> "v"));
        assertEndsDuring(hasRead ? "PUT" : "GET /v1", () -> strong.update("k", old -> "v"));
        assertEndsDuring(
                hasRead ? "PUT" : "GET /v1",
                () -> client.transact(List.of(key), tx -> tx.put(key, "v")));
        assertEndsDuring(
                hasRead ? "PUT" : "GET /v1",
                () -> client.transact(List.of(), tx -> tx.put(key, tx.get(key).orElse("v"))));
    }

    /** Ways to stop waiting. The timeouts of CompletableFuture call these methods. */
    private static void stopWaiting(CompletableFuture<?> call, boolean isExceptional) {
        assertThat(
                        isExceptional
                                ? call.completeExceptionally(new TimeoutException())
                                : call.complete(null))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyWriteContinuesWhenItsCallerStopsWaiting(boolean isExceptional)
            throws InterruptedException {
        node.documents.put("/v1/snapshot", "{'keys':[{'key':'k'}]}");
        node.documents.put("/v1/locks/l", "{'token':1}");
        StrongKey<String> key = strong.key("k");
        List<Supplier<CompletableFuture<?>>> writes =
                List.of(
                        () -> bucket.put(SEEN, "v"),
                        () -> bucket.add("k", "v"),
                        () -> bucket.overwrite("k", "v"),
                        () -> bucket.update("k", old -> "v"),
                        () -> bucket.delete("k"),
                        () -> bucket.delete(SEEN),
                        () -> bucket.touch("k", HOUR),
                        () -> bucket.deleteByPrefix("k"),
                        () -> bucket.tracked(view -> view.add("k", "v")),
                        () -> strong.put(SEEN, "v"),
                        () -> strong.update("k", old -> "v"),
                        () -> strong.delete("k"),
                        () -> strong.touch("k", HOUR),
                        () -> strong.deleteAll(),
                        () -> maps.update("k", map -> map.enable("a")),
                        () -> maps.update("k", map -> map.clear("a").once()),
                        () -> client.transaction().commit(),
                        () -> client.transact(List.of(key), tx -> tx.put(key, "v")),
                        () -> client.batch().add(bucket, "k", "v").send(),
                        () -> client.batch().add(bucket, "k", "v").sendOrFail(),
                        () -> client.updateProperties("b", PropertyChanges.NONE),
                        () -> client.deleteProperties("b"),
                        () -> client.send(Request.of("POST", "/v1/any")),
                        () -> client.open(Request.of("POST", "/v1/any")));
        node.holds = line -> line.equals("GET /held");
        for (var write : writes) {
            node.received.clear();
            var held = client.send(Request.of("GET", "/held"));
            node.awaitCount("/held", 1);
            stopWaiting(write.get(), isExceptional);
            held.cancel(false);
            node.awaitMatch("(?!POST /v1/snapshot)(PUT|POST|PATCH|DELETE) .*");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLockIsReleasedWhenItsCallerStopsWaiting(boolean isExceptional)
            throws InterruptedException {
        node.documents.put("/v1/locks/l", "{'token':1}");
        node.holds = line -> line.startsWith("POST");
        var acquisition = client.lock("l").owner("me").acquire();
        node.awaitCount("POST", 1);
        stopWaiting(acquisition, isExceptional);
        node.resumed.complete(null);
        node.awaitCount("DELETE /v1/locks/l", 1);
    }

    @Test
    void anUpdateThatEndsDuringItsFunctionWritesNothing() throws InterruptedException {
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        List<CompletableFuture<?>> updates = new ArrayList<>();
        updates.add(bucket.update("k", old -> "" + updates.get(0).cancel(false), tasks::add));
        tasks.take().run();
        client.send(NEXT).join();
        assertThat(node.count("PUT")).isZero();
    }

    @Test
    void aCancelledBatchKeepsOnlyThePartsThatHaveNotSucceeded() throws InterruptedException {
        Batch batch = client.batch();
        Stream.of("a", "b", "c").forEach(key -> batch.add(bucket, key, "v".repeat(400_000)));
        node.documents.put("/v1/batch", "{'status':204}");
        node.respondWith("200 {'status':204}", "hold");
        var sent = batch.send();
        node.awaitCount("POST", 2);
        sent.cancel(false);
        assertThat(batch.sendOrFail().join())
                .extracting(Batch.Result::key)
                .containsExactly("b", "c");
        assertThat(node.count("POST")).isEqualTo(4);
    }

    @Test
    void closingAStreamEndsItsWait() throws InterruptedException {
        node.respondWith("hold");
        FutureTask<Long> count;
        try (Stream<String> keys = bucket.blocking().keys("")) {
            count = new FutureTask<>(keys::count);
            new Thread(count).start();
            node.awaitCount("GET", 1);
        }
        assertThatThrownBy(count::get).hasCauseInstanceOf(CancellationException.class);
        client.send(NEXT).join();
    }

    @Test
    void closingTheClientEndsItsWaits() throws InterruptedException {
        node.holds = line -> true;
        List<CompletableFuture<?>> waits =
                List.of(
                        bucket.watch(SEEN),
                        bucket.changes("c", ChangeOptions.DEFAULT.waiting(HOUR)),
                        client.lock("l").waitUpTo(HOUR).acquire());
        node.awaitCount("/v1/", 3);
        client.close();
        waits.forEach(wait ->
                assertThatThrownBy(wait::join).hasMessageContaining("the client is closed"));
    }

    @Test
    @Tag("ci")
    void cancelledCallsKeepNoRoomAndNoMemoryBehindAFrozenNode() throws InterruptedException {
        node.respondWith("hold");
        var held = client.send(NEXT);
        node.awaitCount("GET", 1);
        List<WeakReference<?>> calls = new ArrayList<>();
        for (int i = 0; i <= Transport.MAX_QUEUED; i++) {
            calls.add(cancel(i % 100 == 0 ? bucket.watch(SEEN) : client.send(NEXT)));
        }
        awaitCollection(calls);
        assertThat(held.cancel(false)).isTrue();
    }

    private static WeakReference<?> cancel(CompletableFuture<?> call) {
        assertThat(call.cancel(false)).as("accepted, and still waiting").isTrue();
        return new WeakReference<>(call);
    }

    @Test
    void withdrawnTasksLeaveTheQueue() {
        Transport transport = new Transport(HttpClients.acquire(null, List.of()), 1, false);
        transport.execute(node.resumed::join, true, 0);
        Stream.generate(() -> transport.execute(() -> {}, true, 1))
                .limit(Transport.MAX_QUEUED)
                .toList()
                .forEach(Transport.Queued::withdraw);
        assertThat(transport.queueLength()).isZero();
        transport.close();
    }

    @Test
    @Tag("ci")
    void noTimerKeepsAReleasedLock() throws InterruptedException {
        node.documents.put("/v1/locks/l", "{'token':1}");
        awaitCollection(List.of(useLock()));
    }

    private WeakReference<?> useLock() {
        try (Lock lock = client.lock("l").ttl(HOUR).waitUpTo(HOUR).acquire().join()) {
            return new WeakReference<>(lock);
        }
    }

    private static void awaitCollection(List<WeakReference<?>> references)
            throws InterruptedException {
        while (!references.stream().allMatch(reference -> reference.refersTo(null))) {
            if (Thread.interrupted()) {
                throw new InterruptedException("an ended call is still reachable");
            }
            System.gc();
        }
    }
}
