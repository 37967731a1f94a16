package coterie.simulator.cluster;

import coterie.cluster.api.Failure;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.node.safety.ClusterSafety;
import coterie.node.safety.Finding;
import coterie.node.safety.Verdict;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.Violation;
import coterie.simulator.cluster.PlainClient.Fault;
import coterie.simulator.cluster.PlainOracle.Check;
import coterie.simulator.cluster.PlainOracle.Violated;
import coterie.storage.row.RecordLookup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of an application: a {@link PlainDraw} chooses the settings, a {@link PlainClient} sends
 * requests while a {@link PlainOperator} interferes, and a {@link PlainOracle} judges them.
 */
final class PlainWorkload {
    private static final long DURATION_MILLIS = 20_000;
    private static final long PURGE_MILLIS = 70_000;
    private static final long SETTLING_LIMIT_MILLIS = 180_000;
    private static final long STATUS_INTERVAL_MILLIS = 500;
    private static final int BURST_STEPS = 12;

    private final PlainDraw draw;
    private final SplittableRandom random;
    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final PlainOperator operator;
    private final PlainOracle oracle;
    private final PlainClient client;
    private List<Finding> findings = List.of();
    private boolean wasSafe;
    private boolean acceptsLosses;
    private @Nullable Key violatedKey;

    PlainWorkload(long seed, Fault fault) {
        draw = PlainDraw.of(seed);
        random = new SplittableRandom(seed);
        timeline = new PlainTimeline(draw.scenario(), random.split());
        cluster = timeline.cluster;
        oracle = new PlainOracle(timeline);
        operator = new PlainOperator(draw, timeline, oracle, random.split(), fault);

        client = new PlainClient(draw, timeline, oracle, random.split(), fault);
    }

    /** Runs until the first violation, and returns it as one line. */
    Optional<String> run() {
        Optional<String> problem = Optional.empty();
        try {
            runPhases();
        } catch (Violated violated) {
            violatedKey = violated.key;
            problem = Optional.of(violated.getMessage());
        } catch (RuntimeException | AssertionError failure) {
            problem =
                    Optional.of(
                            failure
                                    + " at "
                                    + Stream.of(failure.getStackTrace()).limit(8).toList());
        }
        // A violation of the protocol came first, and probably caused the other.
        List<Violation> violations = cluster.violations().toList();
        return violations.isEmpty() ? problem : Optional.of(violations.getFirst().toString());
    }

    private void runPhases() {
        cluster.machines().forEach(Machine::start);
        cluster.enableStrongKeys();
        settle(
                "the cluster does not start",
                () ->
                        timeline.metadata().strong().hasReplicaCount()
                                && checkSafety()
                                && operator.configureBucket());
        client.writeInitialKeys();
        operator.start(DURATION_MILLIS);
        sendRequests();
        if (draw.awaitsPurge()) {
            operator.rest(PURGE_MILLIS);

            sendRequests();
        }
        operator.heal();
        timeline.advance(Lag.IN_FLIGHT_MILLIS);
        if (oracle.losses.hasDamage()) {
            findLosses();
        }
        // No change may wait for an acceptance, so the losses are accepted only afterwards.
        Epoch epochBeforeChanges = timeline.metadata().membership().epoch();
        settle(
                "a ring change does not end",
                () -> {
                    checkSafety();
                    return operator.finishRingChanges();
                });

        settle(
                "a change of n or w does not end",
                () -> {
                    checkSafety();
                    return !timeline.bucket().quorumChange().isInProgress();
                });
        if (oracle.keys().stream().anyMatch(oracle.losses::mustBeReported)
                && !epochBeforeChanges.equals(timeline.metadata().membership().epoch())) {
            findLosses();
        }
        acceptsLosses = true;
        settle(
                "the cluster does not become safe",
                () ->
                        cluster.nodesIncludingRetired().stream()
                                        .allMatch(node -> timeline.isCalm(node, timeline.now()))
                                && checkSafety());
        oracle.keys().forEach(client::readAfterHealing);
    }

    private void findLosses() {
        timeline.advance(PlainTimeline.CALM_MILLIS);
        operator.scrub();
        boolean _ = poll(() -> oracle.keys().stream().noneMatch(oracle::awaitsReport));
        client.readBeforeAcceptance();
    }

    private void sendRequests() {
        long endNanos = timeline.now() + DURATION_MILLIS * Scenario.MILLIS;
        long nextStatusNanos = 0;
        int burstStepsLeft = 0;
        while (timeline.now() < endNanos) {
            int eventCount = timeline.eventCount();
            BooleanSupplier hasNewEvent = () -> timeline.eventCount() != eventCount;
            operator.dropIfDue(client);
            client.step();
            oracle.checkReportedLosses();
            oracle.checkDirectories();
            if (timeline.now() >= nextStatusNanos) {
                // The first safe verdict is the most likely to be wrong.
                long intervalMillis = (checkSafety() ? 3 : 1) * STATUS_INTERVAL_MILLIS;
                nextStatusNanos = timeline.now() + intervalMillis * Scenario.MILLIS;
            }
            // Last-write-wins cannot order writes within one millisecond.
            timeline.advance(1);
            // Replicas differ most just after a start or a change.
            if (timeline.await(burstStepsLeft-- > 0 ? 0 : random.nextLong(160), hasNewEvent)) {
                burstStepsLeft = BURST_STEPS;
            }
        }
    }

    private void settle(String problem, BooleanSupplier condition) {
        if (!poll(
                () -> {
                    if (oracle.losses.hasDamage()) {
                        if (acceptsLosses) {
                            operator.acceptReportedLosses();
                        }
                        operator.acceptLostVotes();
                    }
                    return condition.getAsBoolean();
                })) {
            throw new Violated(Check.HEALED, null, problem + ": " + findings);
        }
    }

    /** Returns whether the condition became true in time. */
    private boolean poll(BooleanSupplier condition) {
        long deadline = timeline.now() + SETTLING_LIMIT_MILLIS * Scenario.MILLIS;
        do {
            if (timeline.now() > deadline) {
                return false;
            }
            timeline.advance(STATUS_INTERVAL_MILLIS);
            oracle.checkReportedLosses();
            oracle.checkDirectories();
        } while (!condition.getAsBoolean());
        return true;
    }

    /**
     * Asks a node for the verdict, and has the oracle check a safe one. A cluster with fewer than n
     * members is never called safe, so that finding is ignored.
     */
    private boolean checkSafety() {
        if (cluster.servingProcesses().isEmpty()) {
            return false;
        }
        SimulatedProcess asked = PlainDraw.pick(random, cluster.servingProcesses());
        ClusterMetadata metadata = asked.node().metadata();
        long askedAtNanos = timeline.now();
        int eventCount = timeline.eventCount();
        findings =
                new ClusterSafety(
                                metadata.membership(),
                                ClusterSafety.replicaCountsInUse(metadata),
                                collectReports(asked))
                        .findings();
        boolean isSafe =
                timeline.eventCount() == eventCount
                        && PlainTimeline.hasSameRingAndBucket(metadata, timeline.metadata())
                        && findings.stream()
                                .allMatch(finding ->
                                        finding.verdict() == Verdict.SAFE
                                                || finding instanceof Finding.SmallCluster);
        if (isSafe != wasSafe) {
            timeline.record(null, () -> isSafe ? "safe" : "not safe");
        }
        wasSafe = isSafe;
        if (isSafe) {
            oracle.checkSafe(askedAtNanos);
        }
        return isSafe;
    }

    private SortedMap<NodeId, ClusterSafety.Response> collectReports(SimulatedProcess asked) {
        SortedMap<NodeId, ClusterSafety.Response> responses = new TreeMap<>();
        Set<NodeId> awaited = new TreeSet<>();
        for (NodeId member : asked.node().metadata().membership().states().keySet()) {
            responses.put(
                    member,
                    new ClusterSafety.Response(
                            Failure.ReplicaState.UNREACHABLE, null, Health.HEALTHY));
            SimulatedProcess process = cluster.machine(member).process();
            if (process != null
                    && !cluster.network().isBlocked(asked.self(), member)
                    && !cluster.network().isBlocked(member, asked.self())) {
                awaited.add(member);
                SimulatedReport.request(
                        process,
                        report -> {
                            awaited.remove(member);
                            responses.put(
                                    member,
                                    new ClusterSafety.Response(
                                            Failure.ReplicaState.OK, report, Health.HEALTHY));
                        });
            }
        }
        timeline.await(STATUS_INTERVAL_MILLIS / 5, awaited::isEmpty);
        return responses;
    }

    Map<Check, Integer> checkCounts() {
        return oracle.checkCounts();
    }

    int count(Excuse excuse) {
        return oracle.losses.count(excuse);
    }

    /** The draw, the faults and actions, and the requests and copies of the violated key. */
    String describe() {
        List<String> lines = new ArrayList<>(timeline.history(violatedKey));
        lines.addFirst(draw.toString());
        if (violatedKey != null) {
            lines.add(
                    "copies at "
                            + timeline.now() / Scenario.MILLIS
                            + " ms, in the preference order of "
                            + oracle.losses.partitionOf(violatedKey)
                            + ":");
            for (NodeId node : cluster.primaries(violatedKey, cluster.ring().nonStandbyCount())) {
                RecordLookup copy = cluster.machine(node).durableRecord(violatedKey);
                lines.add(node + ": " + PlainOracle.values(copy.siblings()).keySet() + " " + copy);
            }
        }
        return String.join("\n", lines);
    }
}
