package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.features.strong.register.StrongHistory;
import coterie.ring.Key;
import coterie.simulator.check.KeyGuarantees;
import coterie.simulator.check.Rule;
import coterie.simulator.run.RequestedQuorum;
import coterie.simulator.run.ResponseChecker;
import coterie.storage.scan.KeyRange;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads random ranges, and gives each page to the checkers as a read of every key it covers. */
final class RangeClient {

    private final SimulatedCluster cluster;
    private final StrongClients strongClients;
    private final SplittableRandom random;
    private int entryCount;

    RangeClient(SimulatedCluster cluster, StrongClients strongClients) {
        this.cluster = cluster;
        this.strongClients = strongClients;
        this.random = new SplittableRandom(~cluster.scenario().seed());
    }

    /** Returns a key in one of two collections. */
    static Key key(int number) {
        return Key.of("b@", (number % 2 + "/k" + number).getBytes(UTF_8));
    }

    int entryCount() {
        return entryCount;
    }

    void readRepeatedly() {
        if (cluster.isHealing()) {
            return;
        }
        cluster.scheduler()
                .after(
                        random.nextLong(1, cluster.scenario().thinkTimeNanos()),
                        "a range client",
                        this::readRepeatedly);
        if (!cluster.servingProcesses().isEmpty()) {
            read(pick(cluster.servingProcesses()), random.nextBoolean());
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void read(SimulatedProcess process, boolean isStrong) {
        // The checkers expect a strict read, but a sloppy bucket is also read without a lease.
        if (!isStrong && !process.node().mayServeStrict(process.clockNanos())) {
            return;
        }
        List<Key> keys = isStrong ? strongClients.keys() : cluster.scenario().keys();
        Key sampleKey = pick(keys);
        KeyRange range =
                new KeyRange(
                        sampleKey.bucket(),
                        cluster.partitioner().of(sampleKey),
                        Arrays.copyOf(sampleKey.bytes(), random.nextInt(4)),
                        random.nextInt(4) == 0 ? pick(keys).bytes() : null,
                        random.nextInt(4) == 0 ? pick(keys).bytes() : null,
                        random.nextBoolean());
        RequestedQuorum quorum =
                RequestedQuorum.strict(3, pick(List.of(ReplicaCount.Symbolic.values())));
        long timeout = random.nextLong(20, 3_000) * Scenario.MILLIS;
        ClientRequest request =
                new ClientRequest(cluster, process, "range read around " + sampleKey, timeout);
        Map<Key, Consumer<RangeOutcome.@Nullable Entry>> checks =
                new TreeMap<>(Comparator.comparing(Key::bytes, KeyRange.order(range.reverse())));
        for (Key key : keys) {
            if (cluster.partitioner().of(key).equals(range.partition())
                    && Arrays.compareUnsigned(key.bytes(), range.lowerBound()) >= 0
                    && Arrays.compareUnsigned(key.bytes(), range.upperBound()) < 0) {
                checks.put(key, isStrong ? strongCheck(key) : ordinaryCheck(key, quorum, request));
            }
        }
        RangeRequest read =
                new RangeRequest(
                        range,
                        random.nextInt(1, 6),
                        1 << random.nextInt(20),
                        quorum.count(),
                        timeout);
        Consumer<RangeOutcome> listener =
                request.withResponseChecks(outcome -> {
                    if (outcome instanceof RangeOutcome.Page page) {
                        check(read, page, checks);
                    }
                });
        if (isStrong) {
            process.node().strongKeys().rangeStrong(read, listener);
        } else {
            process.node().ordinaryKeys().range(read, listener);
        }
    }

    private void check(
            RangeRequest read,
            RangeOutcome.Page page,
            Map<Key, Consumer<RangeOutcome.@Nullable Entry>> checks) {
        Deque<RangeOutcome.Entry> remaining = new ArrayDeque<>(page.entries());
        entryCount += remaining.size();
        checks.forEach((key, check) -> {
            if (page.next() == null
                    || KeyRange.order(read.reverse()).compare(key.bytes(), page.next()) <= 0) {
                check.accept(
                        !remaining.isEmpty() && remaining.getFirst().key().equals(key)
                                ? remaining.remove()
                                : null);
            }
        });
        cluster.violations()
                .require(
                        remaining.isEmpty() && page.entries().size() <= read.limit(),
                        Rule.LISTING_IS_TRUE,
                        "a page is out of order or bounds: " + page.entries());
    }

    private Consumer<RangeOutcome.@Nullable Entry> strongCheck(Key key) {
        StrongHistory history = strongClients.history(key);
        long startNanos = cluster.scheduler().now();
        return entry ->
                history.recordOutcome(
                        history.startRead(startNanos),
                        entry == null ? StrongOutcome.Absent.ABSENT : entry.strongValue(),
                        cluster.scheduler().now());
    }

    private Consumer<RangeOutcome.@Nullable Entry> ordinaryCheck(
            Key key, RequestedQuorum quorum, ClientRequest request) {
        KeyGuarantees.RequiredWrites requiredWrites =
                cluster.guarantees(key)
                        .requiredWrites(
                                quorum.resolvedN(),
                                quorum.guaranteedPrimaries(),
                                KeyGuarantees.GLOBAL);
        ResponseChecker.PendingRead pendingRead =
                new ResponseChecker(cluster)
                .new PendingRead(
                        request,
                        key,
                        quorum,
                        null,
                        requiredWrites,
                        cluster.history(key).obsoleteWrites());
        return entry -> {
            if (entry != null) {
                pendingRead.check(entry.ordinaryValue());
            } else if (cluster.machines().stream()
                    .allMatch(machine -> machine.restoredAtNanos() < request.startNanos())) {
                cluster.guarantees(key)
                        .check(
                                requiredWrites,
                                cluster.history(key).deletesWithCausalPast(),
                                request.toString());
            }
        };
    }
}
