package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.node.safety.ClusterSafety;
import coterie.node.safety.Verdict;
import coterie.ring.Key;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that records its acknowledged writes. Whenever the verdict is safe, they must be on the
 * disks of all their replicas. Periodic repair is too rare to help.
 */
final class SafetyCheck extends TwoRegions {

    static final String BUCKET = ExpiryInterceptor.BUCKET_PREFIX;
    static final String VIOLATION = "is safe without a replica";

    private static final long DAY_MILLIS = 86_400_000;
    private static final int REPORT_TIMEOUT_MILLIS = 3_000;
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
        this(Scenario.forScript(1, 0, 0, PlantedFault.NONE), regionCount, hasHints);
    }

    SafetyCheck(Scenario base, int regionCount, boolean hasHints) {
        super(
                base,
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
        var _ = await(listener -> sendOrdinary(machine, name, n, listener));
    }

    /** Does not wait for the response. */
    void sendOrdinary(Machine machine, String name) {
        sendOrdinary(machine, name, null, _ -> {});
    }

    private void sendOrdinary(
            Machine machine, String name, @Nullable Integer n, Consumer<Object> listener) {
        PutRequest put =
                new PutRequest(
                        key(name),
                        NamedValues.create(name, 0),
                        null,
                        n,
                        ReplicaCount.Symbolic.ONE,
                        Quorum.Kind.SLOPPY,
                        WRITE_TIMEOUT_NANOS);
        node(machine)
                .ordinaryKeys()
                .put(
                        put,
                        outcome -> {
                            if (outcome instanceof WriteOutcome.Written && !Objects.equals(n, 1)) {
                                writes.add(
                                        new Written(key(name), false, cluster.scheduler().now()));
                            }
                            listener.accept(outcome);
                        });
    }

    void writeStrong(Machine machine, String name) {
        var _ = await(listener -> sendStrong(machine, name, listener));
    }

    /** Does not wait for the response. */
    void sendStrong(Machine machine, String name) {
        sendStrong(machine, name, _ -> {});
    }

    private void sendStrong(Machine machine, String name, Consumer<Object> listener) {
        Content value = new Content("", "value".getBytes(ISO_8859_1));
        StrongRequest request =
                new StrongRequest(
                        key(name),
                        new StrongRequest.Change(Condition.Always.ALWAYS, value),
                        null,
                        WRITE_TIMEOUT_NANOS);
        node(machine)
                .strongKeys()
                .execute(
                        request,
                        outcome -> {
                            if (outcome instanceof StrongOutcome.Changed) {
                                writes.add(new Written(key(name), true, cluster.scheduler().now()));
                            }
                            listener.accept(outcome);
                        });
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

    /**
     * Assesses the cluster as each member would if every report arrived, and checks the disks if
     * one of them calls it safe. Returns the assessment of a member with the latest ring.
     */
    ClusterSafety check() {
        long inFlightSince = cluster.scheduler().now() - Lag.IN_FLIGHT_MILLIS * Scenario.MILLIS;
        SortedMap<NodeId, SimulatedReport> reports = collectReports();
        List<ClusterMetadata> views =
                cluster.servingProcesses().stream()
                        .map(process -> process.node().metadata())
                        .distinct()
                        .sorted(Comparator.comparing(view -> view.membership().epoch()))
                        .toList();
        List<ClusterSafety> assessments =
                views.stream().map(view -> assess(view, reports)).toList();
        for (int i = 0; i < views.size(); i++) {
            if (assessments.get(i).verdict() == Verdict.SAFE) {
                ClusterMetadata view = views.get(i);
                List.copyOf(writes).stream()
                        .filter(write -> write.atNanos < inFlightSince)
                        .forEach(write -> requireCopies(write, view));
            }
        }
        return assessments.getLast();
    }

    /** As in a real node, a member that is being removed is not asked. */
    private static ClusterSafety assess(
            ClusterMetadata view, Map<NodeId, SimulatedReport> reports) {
        SortedMap<NodeId, ClusterSafety.Response> responses = new TreeMap<>();
        view.membership()
                .states()
                .forEach((member, memberState) -> {
                    SimulatedReport report = reports.get(member);
                    ReplicaState state =
                            report == null ? ReplicaState.UNREACHABLE : ReplicaState.OK;
                    if (memberState != MemberState.REMOVED) {
                        responses.put(
                                member, new ClusterSafety.Response(state, report, Health.HEALTHY));
                    }
                });
        return new ClusterSafety(
                view.membership(), ClusterSafety.replicaCountsInUse(view), responses);
    }

    private void requireCopies(Written write, ClusterMetadata view) {
        int n = write.isStrong ? view.strong().replicaCount() : view.bucket(BUCKET).n();
        PartitionId partition = cluster.partitioner().of(write.key);
        // Only ordinary keys have n replicas in each region.
        List<NodeId> replicas =
                write.isStrong
                        ? cluster.ring().preferenceList(partition, n).primaries()
                        : cluster.ring().replicas(partition).nodes(n);
        for (NodeId replica : replicas) {
            assertThat(n == 1 || holds(cluster.machine(replica), write))
                    .as(
                            "%s %s on %s at epoch %s",
                            write, VIOLATION, replica, view.membership().epoch())
                    .isTrue();
        }
    }

    int copiesOf(String name) {
        return holders(new Written(key(name), false, 0)).size();
    }

    private List<Machine> holders(Written write) {
        return cluster.machines().stream().filter(machine -> holds(machine, write)).toList();
    }

    private boolean holds(Machine machine, Written write) {
        return write.isStrong
                ? machine.process() != null && hasStrongValue(machine, write.key)
                : !machine.isRetired() && !machine.durableRecord(write.key).siblings().isAbsent();
    }

    private SortedMap<NodeId, SimulatedReport> collectReports() {
        SortedMap<NodeId, SimulatedReport> reports = new TreeMap<>();
        List<SimulatedProcess> asked = cluster.processes();
        asked.forEach(
                process -> requestReport(process, report -> reports.put(process.self(), report)));
        for (int millis = 0;
                millis < REPORT_TIMEOUT_MILLIS && reports.size() < asked.size();
                millis++) {
            advanceMillis(1);
            // A member that has left exits without a response.
            asked = asked.stream().filter(cluster.processes()::contains).toList();
        }
        return reports;
    }

    private void requestReport(SimulatedProcess process, Consumer<SimulatedReport> listener) {
        process.node()
                .repair()
                .snapshot(status ->
                        listener.accept(
                                SimulatedReport.of(
                                        process,
                                        status,
                                        omission == Omission.LAG ? LagReport.UNKNOWN : status.lag(),
                                        omission == Omission.RAISED_N
                                                ? Map.of()
                                                : status.uncopied())));
    }
}
