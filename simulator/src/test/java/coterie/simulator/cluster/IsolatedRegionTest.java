package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Node;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.Event;
import coterie.replication.shard.HintSettings;
import coterie.replication.shard.RepairSettings;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two regions of three nodes or more, and a network partition between them. */
class IsolatedRegionTest {
    private static final String EAST = "region-1";
    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final long HOUR_MILLIS = 3_600_000;

    private final SimulatedCluster cluster = newCluster();
    private final List<Machine> home = machinesOf(Member.HOME_REGION);
    private final List<Machine> east = machinesOf(EAST);

    /** Hints expire after a minute, so a longer network partition depends on anti-entropy repair. */
    private static SimulatedCluster newCluster() {
        Scenario base = Scenario.forScript(1, 0, 0, PlantedFault.NONE);
        Scenario.RepairConfig repair =
                new Scenario.RepairConfig(
                        new HintSettings(true, 60_000),
                        1 << 20,
                        new RepairSettings(true, 60_000, 15_000),
                        0);
        Scenario scenario =
                new Scenario(
                        base.seed(),
                        base.ring(),
                        base.shards(),
                        base.keys(),
                        0,
                        0,
                        0,
                        base.maxRequestsInFlight(),
                        base.maxSiblings(),
                        Scenario.NetworkFaults.NONE,
                        base.nodeFailures(),
                        LatencyModel.STEADY,
                        repair,
                        base.churn(),
                        base.fault());
        SimulatedCluster cluster =
                new SimulatedCluster(
                        scenario.withRegions(2),
                        new TracedScheduler(new TraceHash((_, _, _) -> {})),
                        new SplittableRandom(1),
                        NodeObserver.NONE);
        var _ = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
        cluster.machines().forEach(Machine::start);
        cluster.scheduler().time().advanceMillis(20_000);
        return cluster;
    }

    private List<Machine> machinesOf(String region) {
        return cluster.machines().stream()
                .filter(machine -> cluster.regionOf(machine.id()).equals(region))
                .toList();
    }

    private void advanceMillis(long millis) {
        cluster.scheduler().time().advanceMillis(millis);
    }

    private void isolateEast() {
        new NetworkPartitions(cluster, new SplittableRandom(1)).isolateRegion(EAST);
        advanceMillis(20_000);
    }

    private void restart(List<Machine> machines) {
        machines.forEach(Machine::crash);
        machines.forEach(Machine::start);
        advanceMillis(10_000);
    }

    private static Node node(Machine machine) {
        return Objects.requireNonNull(machine.process()).node();
    }

    private static Key key(String name) {
        return Key.of(ExpiryInterceptor.BUCKET_PREFIX, name.getBytes(UTF_8));
    }

    private Object await(Consumer<Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        for (int waited = 0; outcomes.isEmpty() && waited < 10_000; waited++) {
            advanceMillis(1);
        }
        return outcomes.getFirst();
    }

    private Object write(
            Machine machine,
            String name,
            KeyWrite action,
            @Nullable CausalContext context,
            Quorum.Kind kind) {
        PutRequest put =
                new PutRequest(
                        key(name), action, context, null, null, null, kind, TIMEOUT_NANOS, null);
        return await(listener -> node(machine).ordinaryKeys().put(put, listener::accept));
    }

    private Object put(Machine machine, String name, Quorum.Kind kind) {
        return write(machine, name, new KeyWrite.Store(NamedValues.create(name, 0)), null, kind);
    }

    private CausalContext writeLocally(
            Machine machine, String name, KeyWrite action, @Nullable CausalContext context) {
        Object outcome = write(machine, name, action, context, Quorum.Kind.LOCAL);
        assertThat(outcome).isInstanceOf(WriteOutcome.Written.class);
        return ((WriteOutcome.Written) outcome).context();
    }

    private Object get(
            Machine machine, String name, @Nullable CausalContext context, Quorum.Kind kind) {
        GetRequest get = new GetRequest(key(name), context, null, null, kind, TIMEOUT_NANOS);
        return await(listener -> node(machine).ordinaryKeys().get(get, listener::accept));
    }

    private Siblings readLocally(Machine machine, String name) {
        Object outcome = get(machine, name, null, Quorum.Kind.LOCAL);
        assertThat(outcome).isInstanceOf(ReadOutcome.Read.class);
        return ((ReadOutcome.Read) outcome).siblings();
    }

    private void increment(Machine machine, String requestId) {
        List<MapEntry> increment = List.of(MapEntry.counter("n", requestId, 1));
        MapUpdate update = new MapUpdate(increment, List.of(), List.of(), 1 << 20);
        var _ = writeLocally(machine, "map", new KeyWrite.UpdateMap(update), null);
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
                                !cluster.machine(replica).durableRecord(key(name)).siblings().isAbsent());
            }
        }
    }

    @Test
    void bothRegionsServeLocalRequestsButOnlyTheOlderServesStrictOnes() {
        isolateEast();

        for (Machine machine : cluster.machines()) {
            String name = machine.id().value();
            assertThat(put(machine, name, Quorum.Kind.LOCAL)).isInstanceOf(WriteOutcome.Written.class);
            assertThat(readLocally(machine, name).isAbsent()).isFalse();
            assertThat(put(machine, name, Quorum.Kind.STRICT))
                    .isInstanceOf(
                            home.contains(machine) ? WriteOutcome.Written.class : Failure.NoLease.class);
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
                writeLocally(home.getFirst(), "k", new KeyWrite.Store(NamedValues.create("v", 0)), null);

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
                sides.stream().map(side -> writeLocally(side, "of-" + side.id(), value, null)).toList();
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
            Value expiring = NamedValues.create("v", 0).expiringAt(node(side).clusterMillis() + 30_000);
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
}
