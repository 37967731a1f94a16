package coterie.cli.endtoend.clients;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.PartitionableCluster;
import coterie.client.BlockingBucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The default Java client under load, while one node process of three fails. */
@Tag("long")
@Tag("processes")
class ClientFailoverTest {
    private final AtomicBoolean isDone = new AtomicBoolean();
    private final List<AtomicInteger> rounds =
            Stream.generate(AtomicInteger::new).limit(6).toList();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

    @Test
    void noRequestFailsWhenANodeFreezesCrashesOrRestarts(@TempDir Path directory) {
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, 3, "--partitions=8").startAll();
                Coterie client = Coterie.of(cluster.url(0), cluster.url(1), cluster.url(2));
                ExecutorService threads = Executors.newCachedThreadPool()) {
            await(
                    "the cluster is safe",
                    () ->
                            cluster.getJson(0, "/v1/cluster/safety")
                                    .path("verdict")
                                    .asString()
                                    .equals("safe"));
            for (AtomicInteger round : rounds) {
                threads.execute(() ->
                        load(
                                client.blocking()
                                        .bucket(
                                                "b" + rounds.indexOf(round),
                                                Codec.json(Integer.class),
                                                Math::max),
                                round));
            }
            try {
                awaitProgress();
                Objects.requireNonNull(cluster.process(0)).pause();
                awaitProgress();
                Objects.requireNonNull(cluster.process(0)).resume();
                awaitProgress();
                cluster.kill(0);
                awaitProgress();
                cluster.start(0);
                awaitProgress();
                Objects.requireNonNull(cluster.process(0)).terminate();
                awaitProgress();
            } finally {
                isDone.set(true);
            }
        }
        assertThat(failures).isEmpty();
    }

    private void load(BlockingBucket<Integer> bucket, AtomicInteger round) {
        try {
            while (!isDone.get()) {
                String key = "k" + round.incrementAndGet();
                bucket.add(key, 1);
                assertThat(bucket.update(key, old -> old.orElseThrow() + 1).value()).contains(2);
                bucket.overwrite(key, 3);
                bucket.delete(key);
            }
        } catch (RuntimeException | AssertionError e) {
            failures.add(e);
        }
    }

    private void awaitProgress() {
        for (AtomicInteger round : rounds) {
            int goal = round.get() + 2;
            await("each thread continues", () -> round.get() >= goal || !failures.isEmpty());
        }
    }
}
