package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongOutcome;
import coterie.replication.strong.register.StrongHistory;
import coterie.ring.Key;
import coterie.storage.KeyRange;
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
    private final StrongClients strong;
    private final SplittableRandom random;
    private int entries;

    RangeClient(SimulatedCluster cluster, StrongClients strong) {
        this.cluster = cluster;
        this.strong = strong;
        this.random = new SplittableRandom(~cluster.scenario().seed());
    }

    /** Keys in two collections. */
    static Key key(int number) {
        return Key.of("b@", (number % 2 + "/k" + number).getBytes(UTF_8));
    }

    int entries() {
        return entries;
    }

    void act() {
        if (cluster.isHealing()) {
            return;
        }
        cluster.schedule()
                .after(
                        random.nextLong(1, cluster.scenario().thinkNanos()),
                        "a range client",
                        this::act);
        if (!cluster.servers().isEmpty()) {
            read(pick(cluster.servers()), random.nextBoolean());
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void read(SimulatedProcess process, boolean isStrong) {
        List<Key> keys = isStrong ? strong.keys() : cluster.scenario().keys();
        Key any = pick(keys);
        KeyRange range =
                new KeyRange(
                        any.bucket(),
                        cluster.partitioner().of(any),
                        Arrays.copyOf(any.bytes(), random.nextInt(4)),
                        random.nextInt(4) == 0 ? pick(keys).bytes() : null,
                        random.nextInt(4) == 0 ? pick(keys).bytes() : null,
                        random.nextBoolean());
        RequestedQuorum quorum =
                RequestedQuorum.strict(3, pick(List.of(ReplicaCount.Word.values())));
        long timeout = random.nextLong(20, 3_000) * Scenario.MILLIS;
        ClientRequest request = new ClientRequest(cluster, process, "a range at " + any, timeout);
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
                request.answer(outcome -> {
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
        Deque<RangeOutcome.Entry> rest = new ArrayDeque<>(page.entries());
        entries += rest.size();
        checks.forEach((key, check) -> {
            if (page.next() == null
                    || KeyRange.order(read.reverse()).compare(key.bytes(), page.next()) <= 0) {
                check.accept(
                        !rest.isEmpty() && rest.getFirst().key().equals(key)
                                ? rest.remove()
                                : null);
            }
        });
        cluster.findings()
                .require(
                        rest.isEmpty() && page.entries().size() <= read.limit(),
                        Rule.LISTING_IS_TRUE,
                        "a page is out of order or bounds: " + page.entries());
    }

    private Consumer<RangeOutcome.@Nullable Entry> strongCheck(Key key) {
        StrongHistory history = strong.history(key);
        long began = cluster.schedule().now();
        return entry ->
                history.heard(
                        history.read(began),
                        entry == null ? StrongOutcome.Absent.ABSENT : entry.strong(),
                        cluster.schedule().now());
    }

    private Consumer<RangeOutcome.@Nullable Entry> ordinaryCheck(
            Key key, RequestedQuorum quorum, ClientRequest request) {
        KeyGuarantees.Due due = cluster.promises(key).due(quorum.settledN(), quorum.promised());
        ResponseChecker.Reading reading =
                new ResponseChecker(cluster)
                .new Reading(request, key, quorum, null, due, cluster.history(key).gone());
        return entry -> {
            if (entry != null) {
                reading.check(entry.ordinary());
            } else if (cluster.machines().stream()
                    .allMatch(one -> one.putBackAtNanos() < request.sinceNanos())) {
                cluster.promises(key)
                        .check(due, cluster.history(key).deleted(), request.toString());
            }
        };
    }
}
