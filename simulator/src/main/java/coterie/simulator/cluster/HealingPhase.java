package coterie.simulator.cluster;

import coterie.replication.api.GetRequest;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.ReadOutcome;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.storage.RecordLookup;
import coterie.storage.version.Siblings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The final phase of a run. All failures end, and every key is read from all replicas until nothing
 * changes. The replicas must then be equal and hold every guaranteed write.
 */
final class HealingPhase {

    /**
     * After which a change of the ring has ended, and those that follow from it. A record that had
     * to be verified before it may be dropped is looked at again after up to 75 seconds.
     */
    static final long CHANGES_END_NANOS = 90_000 * Scenario.MILLIS;

    private static final long SETTLE_NANOS = 12_000 * Scenario.MILLIS;

    /** After which all hints have been brought to where they belong, or been given up. */
    private static final long HINTS_END_NANOS = 45_000 * Scenario.MILLIS;

    /** A round of exchanges and both graces of a collection fit into it. */
    private static final long FORGETTING_NANOS = 60_000 * Scenario.MILLIS;

    /** One run of so many ends with records that are lost silently. */
    private static final int SHARE_OF_LOSSES = 4;

    /** In one run of so many trouble comes back while the replicas are brought together. */
    private static final int SHARE_OF_AFTERSHOCKS = 4;

    private static final long PAUSE_NANOS = 500 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final int MAX_ATTEMPTS = 30;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final ResponseChecker judge;
    private final Deque<Key> unread;
    private final Deque<String> unlisted;
    private boolean done;

    HealingPhase(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.judge = new ResponseChecker(cluster);
        this.unread = new ArrayDeque<>(cluster.scenario().keys());
        this.unlisted =
                new ArrayDeque<>(
                        new TreeSet<>(
                                cluster.scenario().keys().stream().map(Key::bucket).toList()));
    }

    void start() {
        cluster.schedule().note("healing", "");
        cluster.heals();
        cluster.machines().forEach(Machine::mendDisks);
        cluster.machines().forEach(Machine::start);
        cluster.schedule()
                .after(
                        SETTLE_NANOS,
                        "settled",
                        () -> awaitRing(cluster.schedule().now() + CHANGES_END_NANOS));
    }

    /**
     * The change of the ring that is in progress must end, and what is to be dropped be dropped.
     */
    private void awaitRing(long untilNanos) {
        Membership now = cluster.chronicle().latest().membership();
        boolean ended = !cluster.isChanging() && now.dropping().isEmpty();
        if (!ended && cluster.schedule().now() < untilNanos) {
            cluster.schedule().after(PAUSE_NANOS, "ring", () -> awaitRing(untilNanos));
            return;
        }
        cluster.findings()
                .require(
                        ended,
                        Rule.CHANGES_END,
                        "epoch "
                                + now.epoch()
                                + " stays, with "
                                + now.undertaking()
                                + " under way and dropping "
                                + now.dropping());
        awaitHints(cluster.schedule().now() + HINTS_END_NANOS - SETTLE_NANOS);
    }

    private void awaitHints(long untilNanos) {
        int left = cluster.machines().stream().mapToInt(one -> one.disks().hints()).sum();
        if (left > 0 && cluster.schedule().now() < untilNanos) {
            cluster.schedule().after(PAUSE_NANOS, "hints", () -> awaitHints(untilNanos));
            return;
        }
        cluster.findings().require(left == 0, Rule.HINTS_END_WELL, left + " hints are left");
        cluster.machines().forEach(cluster.keptHints()::checkAllOf);
        boolean troubled = !cluster.scenario().troubles().equals(Scenario.NodeFailures.NONE);
        if (troubled && random.nextInt(SHARE_OF_AFTERSHOCKS) == 0) {
            new RepairPhaseNemesis(cluster, random.split()).start();
            new ConvergenceChecker(cluster, this::linger)
                    .startDuring(RepairPhaseNemesis.LASTING_NANOS);
        } else {
            new ConvergenceChecker(cluster, this::linger).start();
        }
    }

    /** Trouble breaks off most proofs that something may be forgotten, so they get a calm time. */
    private void linger() {
        if (cluster.scenario().waitsInOrder()) {
            cluster.schedule().after(FORGETTING_NANOS, "lingered", this::lose);
        } else {
            lose();
        }
    }

    /** Some records are lost behind the nodes' backs, and must come back. */
    private void lose() {
        SilentLoss loss = new SilentLoss(cluster, random);
        if (random.nextInt(SHARE_OF_LOSSES) == 0 && loss.strike()) {
            cluster.schedule()
                    .after(
                            SETTLE_NANOS,
                            "lost",
                            () -> {
                                loss.restart();
                                new ConvergenceChecker(cluster, this::next).start();
                            });
        } else {
            next();
        }
    }

    boolean isDone() {
        return done;
    }

    private void next() {
        Key key = unread.poll();
        String bucket = key == null ? unlisted.poll() : null;
        if (key != null) {
            read(key, 1);
        } else if (bucket != null) {
            list(bucket, 1);
        } else {
            for (SimulatedProcess process : cluster.processes()) {
                for (ClientRequest request : process.unanswered()) {
                    // A plot may have requests in progress whose time is not up.
                    cluster.findings()
                            .require(
                                    !request.isLate(),
                                    Rule.ANSWERED_ONCE,
                                    request + " was never answered");
                }
            }
            done = true;
        }
    }

    private void read(Key key, int attempt) {
        List<SimulatedProcess> processes = cluster.processes();
        if (processes.isEmpty()) {
            cluster.findings().broken(Rule.REPLICAS_CONVERGE, "no node runs");
            done = true;
            return;
        }
        SimulatedProcess process = processes.get(attempt % processes.size());
        RequestedQuorum everybody = RequestedQuorum.everybody(cluster.minReplicas());
        ResponseChecker.Reading reading =
                judge.reading(process, key, everybody, null, TIMEOUT_NANOS, "the healer");
        GetRequest request =
                new GetRequest(
                        key,
                        null,
                        everybody.n(),
                        everybody.count(),
                        everybody.kind(),
                        TIMEOUT_NANOS);
        process.node()
                .ordinaryKeys()
                .get(
                        request,
                        reading.request()
                                .answer(outcome -> {
                                    reading.check(outcome);
                                    boolean served = outcome instanceof ReadOutcome.Read;
                                    cluster.schedule()
                                            .after(
                                                    PAUSE_NANOS,
                                                    "healer",
                                                    () -> compare(key, served, attempt));
                                }));
    }

    private void compare(Key key, boolean served, int attempt) {
        Siblings common = served ? common(key) : null;
        if (common == null && attempt < MAX_ATTEMPTS) {
            read(key, attempt + 1);
            return;
        }
        if (common == null) {
            cluster.findings()
                    .broken(
                            Rule.REPLICAS_CONVERGE,
                            "the replicas of "
                                    + key
                                    + " stay different, or do not serve: "
                                    + all(key));
        } else {
            BitSet known = cluster.history(key).examine(common, "the healed cluster");
            cluster.promises(key).checkAll(known);
        }
        next();
    }

    /** What every replica holds, or null if they differ or are not sure. */
    private @Nullable Siblings common(Key key) {
        List<RecordLookup> all = all(key);
        Siblings first = all.getFirst().siblings();
        boolean equal =
                all.stream().allMatch(held -> held.verified() && held.siblings().equals(first));
        return equal ? first : null;
    }

    private List<RecordLookup> all(Key key) {
        List<RecordLookup> all = new ArrayList<>();
        for (NodeId node : cluster.primaries(key, cluster.minReplicas())) {
            all.add(cluster.machine(node).durably(key));
        }
        return all;
    }

    private void list(String bucket, int attempt) {
        List<SimulatedProcess> processes = cluster.processes();
        SimulatedProcess process = processes.get(attempt % processes.size());
        ListRequest list =
                new ListRequest(bucket, new byte[0], null, ListRequest.MAX_LIMIT, TIMEOUT_NANOS);
        ClientRequest request =
                new ClientRequest(cluster, process, "the healer lists " + bucket, TIMEOUT_NANOS);
        process.node()
                .ordinaryKeys()
                .list(
                        list,
                        request.answer(outcome -> {
                            judge.checkListed(list, outcome);
                            List<Key> live =
                                    cluster.scenario().keys().stream()
                                            .filter(key ->
                                                    key.bucket().equals(bucket)
                                                            && !all(key).getFirst()
                                                                    .siblings()
                                                                    .isAbsent())
                                            .sorted()
                                            .toList();
                            boolean exact =
                                    outcome instanceof ListOutcome.Listed listed
                                            && listed.keys().stream()
                                                    .map(bytes -> Key.of(bucket, bytes))
                                                    .toList()
                                                    .equals(live);
                            cluster.findings()
                                    .require(
                                            exact,
                                            Rule.LISTING_IS_TRUE,
                                            bucket + " lists " + outcome + ", but has " + live);
                            next();
                        }));
    }
}
