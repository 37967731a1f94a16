package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Node;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.Health;
import coterie.replication.api.Lag;
import coterie.replication.api.LagReport;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.safety.ClusterSafety;
import coterie.replication.safety.Verdict;
import coterie.replication.shard.HintSettings;
import coterie.replication.shard.RepairSettings;
import coterie.replication.strong.register.Condition;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that records its acknowledged writes. Whenever the verdict is safe, they must be on
 * disks outside any one node and any one region. Periodic repair is too rare to help.
 */
final class SafetyCheck extends TwoRegions {

    static final String BUCKET = ExpiryInterceptor.BUCKET_PREFIX;
    static final String VIOLATION = "is safe with a single copy";

    private static final long DAY_MILLIS = 86_400_000;
    private static final long WRITE_TIMEOUT_NANOS = 1_000 * Scenario.MILLIS;

    /** What a planted fault omits from the members' reports. */
    enum Omission {
        NONE,
        LAG,
        RAISED_N
    }

    private record Written(Key key, boolean isStrong, long atNanos) {}

    private final List<Written> writes = new ArrayList<>();
    Omission omission = Omission.NONE;

    SafetyCheck(int regionCount, boolean hasHints) {
        super(
                regionCount,
                new HintSettings(hasHints, 60_000),
                new RepairSettings(true, 1_000 * DAY_MILLIS, 15_000));
        cluster.enableStrongKeys();
        // The first write registers the disks.
        writeStrong(home.getFirst(), "first");
        awaitSafe();
    }

    private void propose(Machine machine, Command command) {
        var _ = await(listener -> node(machine).propose(command, TIMEOUT_NANOS, listener::accept));
    }

    void setN(Machine machine, int n) {
        ReplicaCount one = ReplicaCount.Symbolic.ONE;
        BucketProperties properties =
                new BucketProperties(
                        n, one, one, Quorum.Kind.SLOPPY, BucketProperties.Conflict.SIBLINGS);
        propose(machine, new Command.SetBucket(BUCKET, properties));
    }

    /** Writes a new key with W = 1. */
    void writeOrdinary(Machine machine, String name, @Nullable Integer n) {
        PutRequest put =
                new PutRequest(
                        key(name),
                        NamedValues.create(name, 0),
                        null,
                        n,
                        ReplicaCount.Symbolic.ONE,
                        Quorum.Kind.SLOPPY,
                        WRITE_TIMEOUT_NANOS);
        Object outcome = await(listener -> node(machine).ordinaryKeys().put(put, listener::accept));
        if (outcome instanceof WriteOutcome.Written && !Objects.equals(n, 1)) {
            writes.add(new Written(key(name), false, cluster.scheduler().now()));
        }
    }

    void writeStrong(Machine machine, String name) {
        Content value = new Content("", "value".getBytes(ISO_8859_1));
        StrongRequest request =
                new StrongRequest(
                        key(name),
                        new StrongRequest.Change(Condition.Always.ALWAYS, value),
                        null,
                        WRITE_TIMEOUT_NANOS);
        if (await(listener -> node(machine).strongKeys().execute(request, listener::accept))
                instanceof StrongOutcome.Changed) {
            writes.add(new Written(key(name), true, cluster.scheduler().now()));
        }
    }

    /** Destroys a node's disks, and forgives the loss of the writes that only they held. */
    void wipe(Machine machine) {
        writes.removeIf(write -> holders(write).stream().allMatch(machine::equals));
        machine.crash();
        machine.wipe(IntStream.range(0, machine.shardCount()).boxed().toList());
        machine.start();
    }

    /** Checks the disks at the first moment at which the cluster is safe. */
    void awaitSafe() {
        long deadline = cluster.scheduler().now() + 180_000 * Scenario.MILLIS;
        for (ClusterSafety safety = check(); safety.verdict() != Verdict.SAFE; safety = check()) {
            assertThat(cluster.scheduler().now()).as("%s", safety.findings()).isLessThan(deadline);
            advanceMillis(100);
        }
    }

    /** Assesses the cluster, as if every report arrived, and checks the disks if it is safe. */
    ClusterSafety check() {
        long inFlightSince = cluster.scheduler().now() - Lag.IN_FLIGHT_MILLIS * Scenario.MILLIS;
        ClusterMetadata metadata = cluster.processes().getFirst().node().metadata();
        SortedMap<NodeId, ClusterSafety.Response> responses = new TreeMap<>();
        for (Machine machine : cluster.machines()) {
            SimulatedReport report = machine.process() == null ? null : report(machine);
            ReplicaState state = report == null ? ReplicaState.UNREACHABLE : ReplicaState.OK;
            responses.put(machine.id(), new ClusterSafety.Response(state, report, Health.HEALTHY));
        }
        ClusterSafety safety =
                new ClusterSafety(
                        cluster.ring(), ClusterSafety.replicaCountsInUse(metadata), responses);
        if (safety.verdict() == Verdict.SAFE) {
            writes.stream()
                    .filter(write -> write.atNanos < inFlightSince)
                    .filter(write -> write.isStrong || metadata.bucket(BUCKET).n() > 1)
                    .forEach(this::requireCopies);
        }
        return safety;
    }

    private void requireCopies(Written write) {
        List<NodeId> holders = holders(write).stream().map(Machine::id).toList();
        long domains =
                east.isEmpty()
                        ? holders.size()
                        : holders.stream().map(cluster::regionOf).distinct().count();
        assertThat(domains).as("%s %s: %s", write, VIOLATION, holders).isGreaterThan(1);
    }

    int copiesOf(String name) {
        return holders(new Written(key(name), false, 0)).size();
    }

    private List<Machine> holders(Written write) {
        return cluster.machines().stream()
                .filter(machine ->
                        write.isStrong
                                ? machine.process() != null && hasStrongValue(machine, write.key)
                                : !machine.durableRecord(write.key).siblings().isAbsent())
                .toList();
    }

    private SimulatedReport report(Machine machine) {
        Node node = node(machine);
        Map<String, Set<Integer>> uncopied = new TreeMap<>();
        if (omission != Omission.RAISED_N) {
            var _ =
                    await(listener ->
                            node.repair()
                                    .reportUncopied(partitions -> {
                                        uncopied.putAll(partitions);
                                        listener.accept(partitions);
                                    }));
        }
        LagReport lag = (LagReport) await(listener -> node.repair().reportLag(listener::accept));
        return SimulatedReport.of(
                machine.process(), omission == Omission.LAG ? LagReport.UNKNOWN : lag, uncopied);
    }
}
