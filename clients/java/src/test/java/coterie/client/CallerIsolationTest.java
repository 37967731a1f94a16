package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** One caller does not stall another, and every accepted request gets a result. */
@Isolated("inspects the JVM's threads")
class CallerIsolationTest {
    @AutoClose private final MockNode node = new MockNode();

    @AutoClose
    private final Coterie client =
            node.builder().maxConnections(1).timeout(Duration.ofDays(1)).build();

    private final Bucket<String> bucket = client.bucket("b", Codec.TEXT, String::concat);

    CallerIsolationTest() throws IOException {}

    @Test
    void blockedFunctionsDoNotDelayAnotherRead() throws InterruptedException {
        int count = 100;
        CountDownLatch entered = new CountDownLatch(count);
        Semaphore database = new Semaphore(0);
        node.holds = line -> true;
        var updates =
                Stream.generate(() ->
                                bucket.update(
                                        "k",
                                        old -> {
                                            entered.countDown();
                                            database.acquireUninterruptibly();
                                            return "v";
                                        }))
                        .limit(count)
                        .toList();
        node.resumed.complete(null);
        try {
            entered.await();
            bucket.blocking().get("other");
        } finally {
            database.release(count);
        }
        updates.forEach(CompletableFuture::join);
    }

    @Test
    void callbacksBeyondTheThreadLimitStillRun() throws InterruptedException {
        CountDownLatch entered = new CountDownLatch(Threads.MAX_CALLBACK_THREADS + 1);
        for (int i = 0; i <= Threads.MAX_CALLBACK_THREADS; i++) {
            Threads.runCallback(() -> {
                entered.countDown();
                node.resumed.join();
            });
        }
        entered.await();
    }

    @Test
    void aBlockingCallRunsItsFunctionOnTheCallingThread() {
        List<Thread> threads = new ArrayList<>();
        bucket.blocking().update("k", old -> "" + threads.add(Thread.currentThread()));
        client.blocking()
                .strongBucket("b", Codec.TEXT)
                .update("k", old -> "" + threads.add(Thread.currentThread()));
        client.blocking().transact(List.of(), tx -> threads.add(Thread.currentThread()));
        assertThat(threads).hasSize(3).containsOnly(Thread.currentThread());
    }

    @Test
    void aBlockingCallMakesItsExchangesOnTheCallingThread() {
        var strong = client.blocking().strongBucket("b", Codec.TEXT);
        List<Runnable> calls =
                List.of(
                        () -> bucket.blocking().get("k"),
                        () -> bucket.blocking().overwrite("k", "v"),
                        () -> bucket.blocking().update("k", old -> "v"),
                        () -> strong.put("k", "v"),
                        () -> client.blocking().maps("b").update("k", map -> map.enable("a")));
        Thread caller = Thread.currentThread();
        List<Boolean> isInExchange = new CopyOnWriteArrayList<>();
        node.holds =
                line -> {
                    if (line.contains("/b/k")) {
                        isInExchange.add(
                                Stream.of(caller.getStackTrace())
                                        .anyMatch(frame -> frame.getMethodName().equals("sendTo")));
                    }
                    return false;
                };
        calls.forEach(Runnable::run);
        assertThat(isInExchange).hasSize(6).containsOnly(true);
    }

    @Test
    void aBlockingCallCountsAsAConnectionAndEndsAtAnInterrupt() throws Exception {
        node.holds = line -> line.endsWith("/held");
        FutureTask<Boolean> call =
                new FutureTask<>(() -> {
                    assertThatThrownBy(() -> bucket.blocking().add("held", "v"))
                            .hasMessageStartingWith("interrupted:");
                    return Thread.currentThread().isInterrupted();
                });
        Thread caller = new Thread(call);
        caller.start();
        node.awaitCount("/held", 1);
        var queued = bucket.get("k");
        var impatient =
                client.withTimeout(Duration.ofMillis(10)).blocking().bucket("b", Codec.TEXT);
        assertThatThrownBy(() -> impatient.get("k")).hasMessageContaining("maxConnections is 1");

        caller.interrupt();
        assertThat(call.get()).as("the interrupt is kept").isTrue();
        queued.join();
        assertThat(node.count("PUT")).isEqualTo(1);
    }

    @Test
    void aTimeoutDoesNotInterruptTheCallingThread() {
        node.holds = line -> true;
        var impatient =
                client.withTimeout(Duration.ofMillis(10)).blocking().bucket("b", Codec.TEXT);
        assertThatThrownBy(() -> impatient.get("k")).hasMessageStartingWith("unreachable:");
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }

    @Test
    void aResponseNeedsNoThreadOfTheCommonPool() throws InterruptedException {
        int threads = ForkJoinPool.getCommonPoolParallelism();
        CountDownLatch entered = new CountDownLatch(threads);
        Semaphore database = new Semaphore(0);
        for (int i = 0; i < threads; i++) {
            ForkJoinPool.commonPool()
                    .execute(() -> {
                        entered.countDown();
                        database.acquireUninterruptibly();
                    });
        }
        try {
            entered.await();
            bucket.blocking().get("k");
            bucket.add("k", "v").join();
        } finally {
            database.release(threads);
        }
    }

    @Test
    void aRequestOvertakesTheBacklogOfAnotherThread() {
        node.holds = line -> true;
        var backlog =
                CompletableFuture.supplyAsync(
                                () -> Stream.generate(() -> bucket.get("bulk")).limit(30).toList(),
                                task -> new Thread(task).start())
                        .join();
        var urgent = bucket.get("urgent");
        node.resumed.complete(null);
        urgent.join();
        backlog.forEach(CompletableFuture::join);
        assertThat(node.received.stream().limit(3))
                .anyMatch(request -> request.line().endsWith("urgent"));
    }

    @Test
    @Tag("ci")
    void aFullQueueRejectsNewRequestsButNotARetry() {
        node.holds = line -> true;
        node.drops = line -> line.startsWith("PUT") && node.count("PUT") == 1;
        var write = bucket.add("k", "v");
        var queued =
                Stream.generate(() -> client.send(Request.of("GET", "/")))
                        .limit(Transport.MAX_QUEUED)
                        .toList();
        try {
            assertThatThrownBy(bucket.get("k")::join).hasMessageContaining("overloaded");
            node.resumed.complete(null);
            write.join();
        } finally {
            queued.forEach(read -> read.cancel(false));
        }
    }

    @Test
    void aClosedClientKeepsTheJvmRunningUntilItsRequestsHaveResults() throws InterruptedException {
        node.holds = line -> true;
        var write = bucket.add("k", "v");
        var before = Thread.getAllStackTraces().keySet();
        client.close();
        Thread drain =
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread ->
                                !before.contains(thread)
                                        && thread.getName().equals("coterie-close"))
                        .findAny()
                        .orElseThrow();
        assertThat(drain.isDaemon()).isFalse();
        node.resumed.complete(null);
        drain.join();
        assertThat(write).isCompleted();
    }
}
