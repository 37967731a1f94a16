package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two regions of three nodes or more, and a network partition between them. */
@Tag("ci")
class IsolatedRegionTest extends TwoRegions {
    private static final long HOUR_MILLIS = 3_600_000;

    /**
     * Hints expire after a minute, so a longer network partition depends on anti-entropy repair.
     */
    IsolatedRegionTest() {
        super(new HintSettings(true, 60_000), new RepairSettings(true, 60_000, 15_000));
    }

    @Test
    void localRequestsNeverWaitForTheOtherRegionButReachIt() {
        for (Machine machine : cluster.machines()) {
            for (Quorum.Kind kind : List.of(Quorum.Kind.LOCAL, Quorum.Kind.SLOPPY)) {
                String name = machine.id() + "-" + kind;
                long startNanos = cluster.scheduler().now();

                assertThat(put(machine, name, kind)).isInstanceOf(WriteOutcome.Written.class);
                assertThat(get(machine, name, null, kind)).isInstanceOf(ReadOutcome.Read.class);

                assertThat(cluster.scheduler().now() - startNanos)
                        .isLessThan(Scenario.REGION_DELAY_NANOS);
                advanceMillis(200);
                assertThat(cluster.primaries(key(name), 3))
                        .hasSize(6)
                        .allMatch(replica ->
                                !cluster.machine(replica)
                                        .durableRecord(key(name))
                                        .siblings()
                                        .isAbsent());
            }
        }
    }

    @Test
    void bothRegionsServeLocalRequestsButOnlyTheOlderServesStrictOnes() {
        isolateEast();

        for (Machine machine : cluster.machines()) {
            String name = machine.id().value();
            assertThat(put(machine, name, Quorum.Kind.LOCAL))
                    .isInstanceOf(WriteOutcome.Written.class);
            assertThat(readLocally(machine, name).isAbsent()).isFalse();
            assertThat(put(machine, name, Quorum.Kind.STRICT))
                    .isInstanceOf(
                            home.contains(machine)
                                    ? WriteOutcome.Written.class
                                    : Failure.NoLease.class);
        }

        // The hints arrive long before the next round of anti-entropy repair.
        cluster.network().heal();
        int repairedKeys = cluster.eventCounts().getOrDefault(Event.KEY_REPAIRED, 0);
        advanceMillis(10_000);
        assertThat(readLocally(home.getFirst(), east.getFirst().id().value()).isAbsent()).isFalse();
        assertThat(cluster.eventCounts().get(Event.HINT_DELIVERED)).isGreaterThan(repairedKeys);
    }

    @Test
    void readWithAContextFromTheOtherRegionFailsInsteadOfFindingNothing() {
        isolateEast();
        CausalContext context =
                writeLocally(
                        home.getFirst(), "k", new KeyWrite.Store(NamedValues.create("v", 0)), null);

        assertThat(get(east.getFirst(), "k", context, Quorum.Kind.LOCAL))
                .isInstanceOf(Failure.QuorumNotMet.class);
    }

    private long clockErrorMillis(Machine machine) {
        long millis = node(machine).clock().millis();
        assertThat(millis).isNotEqualTo(Value.NO_TIME);
        return Math.abs(millis - cluster.scheduler().time().wallMillis());
    }

    @Test
    void restartedNodeTakesTheTimeOfARunningOneWhateverTheWallClocksSay() {
        isolateEast();
        east.subList(1, east.size()).forEach(machine -> machine.setClockSkewMillis(HOUR_MILLIS));

        restart(east.subList(1, east.size()));

        assertThat(east).allMatch(machine -> clockErrorMillis(machine) < 2_000);
    }

    @Test
    void restartedRegionTakesItsTimeFromAMajorityOfAllItsMembers() {
        isolateEast();
        east.forEach(Machine::crash);
        east.getFirst().setClockSkewMillis(HOUR_MILLIS);

        restart(east.subList(0, 1));
        assertThat(node(east.getFirst()).clock().millis()).isEqualTo(Value.NO_TIME);
        restart(east.subList(1, east.size()));

        assertThat(east).allMatch(machine -> clockErrorMillis(machine) < 2_000);
    }

    @Test
    void bothRegionsKeepBothTimesAfterAllClocksStep() {
        isolateEast();

        for (long step : new long[] {30_000, -HOUR_MILLIS, 0}) {
            cluster.machines().forEach(machine -> machine.setClockSkewMillis(step));
            advanceMillis(4_000);

            cluster.machines().forEach(machine -> assertKnowsOfStep(machine, step));
        }
    }

    private void assertKnowsOfStep(Machine machine, long step) {
        long now = cluster.scheduler().time().wallMillis();
        assertThat(node(machine).clock().ttlStartMillis())
                .isCloseTo(now + Math.max(0, step), within(2_000L));
        assertThat(node(machine).clock().millis())
                .isCloseTo(now + Math.min(0, step), within(2_000L));
    }

    @Test
    void nodeWhoseClockDidNotStepLearnsThatMostOfItsRegionDid() {
        isolateEast();

        east.subList(1, east.size()).forEach(machine -> machine.setClockSkewMillis(HOUR_MILLIS));
        advanceMillis(13_000);

        east.forEach(machine -> assertKnowsOfStep(machine, HOUR_MILLIS));
    }

    @Test
    void stepOfOneClockIsIgnoredOnceMostOfItsRegionHasReplied() {
        isolateEast();
        List<Machine> others = east.subList(1, east.size());
        others.forEach(Machine::crash);

        east.getFirst().setClockSkewMillis(HOUR_MILLIS);
        advanceMillis(10_000);
        assertThat(node(east.getFirst()).clusterMillis()).isEqualTo(Value.NO_TIME);
        restart(others);

        east.forEach(machine -> assertKnowsOfStep(machine, 0));
    }

    @Test
    void olderRegionHasAMajorityOfEveryKey() {
        isolateEast();

        for (int i = 0; i < 30; i++) {
            assertThat(put(home.getFirst(), "k" + i, Quorum.Kind.STRICT))
                    .isInstanceOf(WriteOutcome.Written.class);
        }
    }

    /** A network partition would hide a weak proof, because it also blocks the purge itself. */
    @Test
    void tombstoneStaysUntilRepairHasVerifiedTheOtherRegion() {
        Interceptor healthy = cluster.interceptor();
        cluster.setInterceptor(
                new Interceptor() {
                    @Override
                    public boolean isCheckedByTest(Key key) {
                        return true;
                    }

                    @Override
                    public @Nullable Message alterOutgoing(
                            NodeId from, NodeId to, Message message) {
                        boolean isComparison = message instanceof RepairRequest.TreeNode;
                        return isComparison && cluster.distanceNanos(from, to) > 0 ? null : message;
                    }
                });
        CausalContext context =
                writeLocally(
                        home.getFirst(), "k", new KeyWrite.Store(NamedValues.create("v", 0)), null);
        var _ =
                writeLocally(
                        home.getFirst(), "k", new KeyWrite.Store(Tombstone.TOMBSTONE), context);

        assertThat(isPurgedSoon()).isFalse();
        cluster.setInterceptor(healthy);
        assertThat(isPurgedSoon()).isTrue();
    }

    private boolean isPurgedSoon() {
        for (int seconds = 0; seconds < 400; seconds++) {
            advanceMillis(1_000);
            if (cluster.eventCounts().containsKey(Event.TOMBSTONE_PURGED)) {
                return true;
            }
        }
        return false;
    }

    @Test
    void regionsConvergeAfterTheirHintsHaveExpired() {
        convergeAfter(Duration.ofMinutes(4));
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void regionsConvergeAfterThreeDays() {
        convergeAfter(Duration.ofDays(3));
    }

    private void convergeAfter(Duration isolation) {
        List<Machine> sides = List.of(home.getFirst(), east.getFirst());
        KeyWrite delete = new KeyWrite.Store(Tombstone.TOMBSTONE);
        KeyWrite value = new KeyWrite.Store(NamedValues.create("v", 0));
        List<CausalContext> contexts =
                sides.stream()
                        .map(side -> writeLocally(side, "of-" + side.id(), value, null))
                        .toList();
        advanceMillis(1_000);
        isolateEast();
        for (int i = 0; i < sides.size(); i++) {
            var _ = writeLocally(sides.get(i), "of-" + sides.get(i).id(), delete, contexts.get(i));
            increment(sides.get(i), "retried-in-both");
        }
        advanceMillis(isolation.toMillis() / 2);
        restart(east);
        for (Machine side : sides) {
            increment(side, "only-" + side.id());
            Value expiring =
                    NamedValues.create("v", 0).expiringAt(node(side).clusterMillis() + 30_000);
            var _ = writeLocally(side, "expiring", new KeyWrite.Store(expiring), null);
            assertThat(readLocally(side, "expiring").isAbsent()).isFalse();
        }
        advanceMillis(isolation.toMillis() / 2);
        assertThat(cluster.eventCounts()).doesNotContainKey(Event.TOMBSTONE_PURGED);

        cluster.network().heal();
        advanceMillis(240_000);

        for (Machine machine : cluster.machines()) {
            assertThat(MapView.of(readLocally(machine, "map")).counters().get("n")).isEqualTo(3L);
            assertThat(readLocally(machine, "expiring").isAbsent()).isTrue();
            for (Machine side : sides) {
                assertThat(readLocally(machine, "of-" + side.id()).isAbsent()).isTrue();
            }
        }
        assertThat(cluster.eventCounts()).containsKey(Event.TOMBSTONE_PURGED);
        assertThat(cluster.violations().toList()).isEmpty();
    }

    @Test
    void hintsNeedFewRoundTrips() {
        assertThat(roundTripsToCopy(1_000, () -> {})).isLessThan(4);
    }

    @Test
    void runningTotalsOfBothRegionsAreNotDueForFolding() {
        List<MapEntry> counters =
                IntStream.range(0, 100).mapToObj(i -> MapEntry.counter("n" + i, "", 1)).toList();
        KeyWrite incrementAll =
                new KeyWrite.UpdateMap(new MapUpdate(counters, List.of(), List.of(), 1 << 20));
        List<NodeId> replicas = cluster.primaries(key("map"), 3);
        for (NodeId replica : replicas) {
            var _ = writeLocally(cluster.machine(replica), "map", incrementAll, null);
        }
        advanceMillis(1_000);

        Machine first = cluster.machine(replicas.getFirst());
        assertThat(first.durableRecord(key("map")).siblings().values()).hasSize(600);
        assertThat(ExpiryInterceptor.rowCount(first, ShardTable.FOLDS)).isZero();
    }

    @Test
    void onlyTheFirstReplicaFoldsAndItSparesTheRunningTotalsOfTheOtherRegion() {
        List<Machine> replicas =
                cluster.primaries(key("map"), 3).stream().map(cluster::machine).toList();
        replicas.forEach(replica -> increment(replica, ""));
        // Each crash leaves a total that can be folded.
        for (int i = 0; i < 14; i++) {
            restart(replicas.subList(2, 3));
            increment(replicas.get(2), "");
        }
        for (int waited = 0;
                !cluster.eventCounts().containsKey(Event.COUNTER_TOTALS_FOLDED)
                        && waited < 1_800_000;
                waited += 20) {
            advanceMillis(20);
        }

        replicas.reversed().forEach(replica -> increment(replica, ""));
        advanceMillis(120_000);

        assertThat(foldProposers).containsOnly(replicas.getFirst().id());
        assertThat(replicas)
                .allSatisfy(replica ->
                        assertThat(MapView.of(readLocally(replica, "map")).counters().get("n"))
                                .isEqualTo(26));
    }
}
