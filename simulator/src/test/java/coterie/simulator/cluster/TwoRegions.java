package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.node.Node;
import coterie.node.RemovalGuard;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.simulator.check.NamedValues;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import coterie.simulator.run.NetworkPartitions;
import coterie.storage.ShardMap;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.row.RegisterRow;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A simulated cluster for scripted tests: four nodes in home, and three or four in east. */
abstract class TwoRegions {
    static final String EAST = "region-1";
    static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;

    final List<NodeId> foldProposers = new ArrayList<>();
    final SimulatedCluster cluster;
    final ExpiryInterceptor interceptor;
    final List<Machine> home;
    final List<Machine> east;

    TwoRegions(HintSettings hints, RepairSettings repair) {
        this(2, hints, repair);
    }

    /** With one region, east is empty. */
    TwoRegions(int regionCount, HintSettings hints, RepairSettings repair) {
        this(Scenario.forScript(1, 0, 0, PlantedFault.NONE), regionCount, hints, repair);
    }

    /** Takes the seed and the members of home from the base. */
    TwoRegions(Scenario base, int regionCount, HintSettings hints, RepairSettings repair) {
        cluster =
                newCluster(
                        base,
                        regionCount,
                        new Scenario.RepairConfig(hints, 16 << 20, repair, 1L << 30));
        interceptor = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
        cluster.machines().forEach(Machine::start);
        cluster.scheduler().time().advanceMillis(20_000);
        home = machinesOf(Member.HOME_REGION);
        east = machinesOf(EAST);
    }

    private SimulatedCluster newCluster(
            Scenario base, int regionCount, Scenario.RepairConfig repair) {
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
        SimulatedCluster created =
                new SimulatedCluster(
                        scenario.withRegions(regionCount),
                        new TracedScheduler(new TraceHash((_, _, _) -> {})),
                        new SplittableRandom(base.seed()),
                        new NodeObserver() {
                            @Override
                            public void onSent(NodeId from, NodeId to, Packet packet) {
                                if (packet.name().equals("FoldTotals")) {
                                    foldProposers.add(from);
                                }
                            }
                        });
        created.setMaxQueuedUpdates(StorageSettings.defaults(1).queue().updates());
        created.setExitDelayNanos(RemovalGuard.EXIT_DELAY_NANOS);
        return created;
    }

    private List<Machine> machinesOf(String region) {
        return cluster.machines().stream()
                .filter(machine -> cluster.regionOf(machine.id()).equals(region))
                .toList();
    }

    void advanceMillis(long millis) {
        cluster.scheduler().time().advanceMillis(millis);
    }

    void isolateEast() {
        new NetworkPartitions(cluster, new SplittableRandom(1)).isolateRegion(EAST);
        advanceMillis(20_000);
    }

    void restart(List<Machine> machines) {
        machines.forEach(Machine::crash);
        machines.forEach(Machine::start);
        advanceMillis(10_000);
    }

    List<Machine> globalPrimaries(String name) {
        return cluster
                .ring()
                .preferenceList(cluster.partitioner().of(key(name)), 3)
                .primaries()
                .stream()
                .map(cluster::machine)
                .toList();
    }

    void begin(List<Machine> machines, Function<NodeId, RingChange> change) {
        Command begin =
                new Command.Begin(
                        RingChange.of(machines.stream().map(Machine::id).map(change).toList()),
                        null);
        Machine proposer =
                home.stream()
                        .filter(machine -> machine.process() != null)
                        .findFirst()
                        .orElseThrow();
        assertThat(
                        await(listener ->
                                node(proposer).propose(begin, TIMEOUT_NANOS, listener::accept)))
                .isInstanceOf(ProposalResult.Committed.class);
    }

    void awaitRingChange() {
        advanceMillis(60_000);
        assertThat(cluster.topology().isChanging()).isFalse();
    }

    static Node node(Machine machine) {
        return Objects.requireNonNull(machine.process()).node();
    }

    static Key key(String name) {
        return Key.of(ExpiryInterceptor.BUCKET_PREFIX, name.getBytes(UTF_8));
    }

    Object await(Consumer<Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        for (int waited = 0; outcomes.isEmpty() && waited < 10_000; waited++) {
            advanceMillis(1);
        }
        return outcomes.getFirst();
    }

    Object write(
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

    Object put(Machine machine, String name, Quorum.Kind kind) {
        return write(machine, name, new KeyWrite.Store(NamedValues.create(name, 0)), null, kind);
    }

    CausalContext writeLocally(
            Machine machine, String name, KeyWrite action, @Nullable CausalContext context) {
        Object outcome = write(machine, name, action, context, Quorum.Kind.LOCAL);
        assertThat(outcome).isInstanceOf(WriteOutcome.Written.class);
        return ((WriteOutcome.Written) outcome).context();
    }

    Object get(Machine machine, String name, @Nullable CausalContext context, Quorum.Kind kind) {
        GetRequest get = new GetRequest(key(name), context, null, null, kind, TIMEOUT_NANOS);
        return await(listener -> node(machine).ordinaryKeys().get(get, listener::accept));
    }

    Siblings readLocally(Machine machine, String name) {
        Object outcome = get(machine, name, null, Quorum.Kind.LOCAL);
        assertThat(outcome).isInstanceOf(ReadOutcome.Read.class);
        return ((ReadOutcome.Read) outcome).siblings();
    }

    boolean hasStrongValue(Machine machine, Key key) {
        int shard = new ShardMap(machine.shardCount()).shardOf(cluster.partitioner().of(key));
        Object row =
                await(listener ->
                        machine.process()
                                .shards()
                                .get(shard)
                                .engine()
                                .readRegister(key, (_, keyRow) -> listener.accept(keyRow)));
        return row instanceof RegisterRow.Present present
                && new String(present.content(), ISO_8859_1).contains("value");
    }

    void increment(Machine machine, String requestId) {
        List<MapEntry> increment = List.of(MapEntry.counter("n", requestId, 1));
        MapUpdate update = new MapUpdate(increment, List.of(), List.of(), 1 << 20);
        var _ = writeLocally(machine, "map", new KeyWrite.UpdateMap(update), null);
    }

    /**
     * Writes keys of one partition to home while east is isolated, and counts the round trips
     * between the first and the last of them reaching east.
     *
     * @param afterHealing starts the copy, unless it starts by itself
     */
    long roundTripsToCopy(int count, Runnable afterHealing) {
        PartitionId partition = cluster.partitioner().of(key("k"));
        List<NodeId> primaries = cluster.ring().preferenceList(partition, 2).primaries();
        List<String> missing =
                IntStream.iterate(0, i -> i + 1)
                        .mapToObj(i -> "many-" + i)
                        .filter(name -> cluster.partitioner().of(key(name)).equals(partition))
                        .limit(count)
                        .collect(Collectors.toCollection(ArrayList::new));
        isolateEast();
        missing.forEach(
                name -> put(cluster.machine(primaries.getFirst()), name, Quorum.Kind.LOCAL));
        advanceMillis(2_000);
        cluster.network().heal();
        Machine target = cluster.machine(primaries.getLast());
        while (!node(target).isReachable(primaries.getFirst())) {
            advanceMillis(1);
        }
        afterHealing.run();
        long roundTrips = 0;
        for (int step = 0; step < 1_000 && !missing.isEmpty(); step++) {
            advanceMillis(2 * Scenario.REGION_DELAY_NANOS / Scenario.MILLIS);
            missing.removeIf(name -> !target.durableRecord(key(name)).siblings().isAbsent());
            roundTrips += missing.size() < count ? 1 : 0;
        }
        assertThat(missing).isEmpty();
        return roundTrips;
    }
}
