package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.node.Node;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster of four nodes with ring leases, cluster time and strong keys. Each request
 * method advances virtual time until the response arrives.
 */
final class FourNodeCluster {
    static final Key KEY = Key.of(ExpiryInterceptor.BUCKET_PREFIX, new byte[] {'k'});
    static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;

    final SimulatedCluster simulation;
    final ExpiryInterceptor interceptor;

    /** The three primaries of {@link #KEY}, followed by the node that is not a replica. */
    final List<Machine> machines;

    private final ExpiryFault fault;

    FourNodeCluster(ExpiryFault fault) {
        this(fault, Scenario.RepairConfig.WITHOUT_HINTS);
    }

    FourNodeCluster(ExpiryFault fault, Scenario.RepairConfig repair) {
        this(fault, repair, Scenario.forScript(1, 0, 0, PlantedFault.NONE).churn());
    }

    FourNodeCluster(ExpiryFault fault, Scenario.RepairConfig repair, MembershipChurn churn) {
        Scenario base = Scenario.forScript(1, 0, 0, PlantedFault.NONE);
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
                        4,
                        Scenario.NetworkFaults.NONE,
                        base.nodeFailures(),
                        LatencyModel.STEADY,
                        repair,
                        churn,
                        base.fault());
        this.fault = fault;
        this.simulation =
                new SimulatedCluster(
                        scenario,
                        new TracedScheduler(new TraceHash((_, _, _) -> {})),
                        new SplittableRandom(1),
                        NodeObserver.NONE);
        this.interceptor = new ExpiryInterceptor(simulation, fault);
        this.machines = simulation.primaries(KEY, 4).stream().map(simulation::machine).toList();
        machines.forEach(Machine::start);
        simulation.enableStrongKeys();
        advanceMillis(3_000);
        sendAndAwait(listener ->
                node(0).strongKeys()
                        .execute(
                                new StrongRequest(
                                        KEY, StrongRequest.Read.READ, null, TIMEOUT_NANOS),
                                listener::accept));
        advanceMillis(2_000);
    }

    Node node(int index) {
        return Objects.requireNonNull(machines.get(index).process()).node();
    }

    void advanceMillis(long millis) {
        simulation.scheduler().time().advanceMillis(millis);
    }

    void setAllClockSkews(long skewMillis) {
        machines.forEach(machine -> machine.setClockSkewMillis(skewMillis));
    }

    void restart(int index) {
        machines.get(index).crash();
        machines.get(index).start();
        advanceMillis(6_000);
    }

    int eventCount(Event event) {
        return simulation.eventCounts().getOrDefault(event, 0);
    }

    Object sendAndAwait(Consumer<Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        for (int waited = 0; outcomes.isEmpty() && waited < 2_000; waited++) {
            advanceMillis(5);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    /** A value with a time to live, stamped as the HTTP API of that node would. */
    Content expiringValue(int node, String name, long ttlMillis) {
        long now =
                fault == ExpiryFault.TTL_FROM_LOCAL_CLOCK
                        ? machines.get(node).wallMillis()
                        : node(node).clusterMillis();
        assertThat(now).isNotEqualTo(Value.NO_TIME);
        return NamedValues.create(name, 0).expiringAt(now + ttlMillis);
    }

    /** Writes {@link #KEY}, and returns the context for the next write. */
    CausalContext put(int node, Value value, @Nullable CausalContext context, int w) {
        PutRequest put =
                new PutRequest(
                        KEY,
                        value,
                        context,
                        3,
                        new ReplicaCount.Exactly(w),
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS);
        Object outcome =
                sendAndAwait(listener -> node(node).ordinaryKeys().put(put, listener::accept));
        assertThat(outcome).isInstanceOf(WriteOutcome.Written.class);
        return ((WriteOutcome.Written) outcome).context();
    }

    /** The names of the siblings that a read of all replicas returns. */
    List<String> get(int node) {
        GetRequest get =
                new GetRequest(
                        KEY, null, 3, ReplicaCount.Symbolic.ALL, Quorum.Kind.STRICT, TIMEOUT_NANOS);
        Object outcome =
                sendAndAwait(listener -> node(node).ordinaryKeys().get(get, listener::accept));
        assertThat(outcome).isInstanceOf(ReadOutcome.Read.class);
        return ((ReadOutcome.Read) outcome)
                .siblings().values().stream()
                        .map(sibling -> NamedValues.nameOf(sibling.value()))
                        .toList();
    }

    Object executeStrong(int node, StrongRequest.Action action) {
        return sendAndAwait(listener ->
                node(node)
                        .strongKeys()
                        .execute(
                                new StrongRequest(KEY, action, null, TIMEOUT_NANOS),
                                listener::accept));
    }

    /** Writes the strong {@link #KEY}, and returns its version. */
    Version putStrong(int node, Content value) {
        Object outcome =
                executeStrong(node, new StrongRequest.Change(Condition.Always.ALWAYS, value));
        assertThat(outcome).isInstanceOf(StrongOutcome.Changed.class);
        return Objects.requireNonNull(((StrongOutcome.Changed) outcome).version());
    }

    /** How many ordinary and strong keys are listed. */
    int listedKeyCount(int node) {
        ListRequest list = new ListRequest(KEY.bucket(), new byte[0], null, 10, TIMEOUT_NANOS);
        return Stream.of(
                        sendAndAwait(
                                listener -> node(node).ordinaryKeys().list(list, listener::accept)),
                        sendAndAwait(listener ->
                                node(node).strongKeys().listStrong(list, listener::accept)))
                .mapToInt(outcome -> ((ListOutcome.Listed) outcome).keys().size())
                .sum();
    }

    Siblings storedSiblings(int node) {
        return machines.get(node).durableRecord(KEY).siblings();
    }

    int rowCount(ShardTable table) {
        return machines.stream()
                .mapToInt(machine -> ExpiryInterceptor.rowCount(machine, table))
                .sum();
    }

    /** From now on, drops replicated writes to these nodes and no other messages. */
    void dropWritesTo(Integer... nodes) {
        List<NodeId> targets = Stream.of(nodes).map(node -> machines.get(node).id()).toList();
        interceptor.dropFilter =
                (to, message) -> message instanceof WriteRequest.Replicate && targets.contains(to);
    }

    /** Runs a round of anti-entropy on one node after another. */
    void repair() {
        for (int node = 0; node < machines.size(); node++) {
            node(node).repair().startRound(_ -> {});
            advanceMillis(2_500);
        }
    }
}
