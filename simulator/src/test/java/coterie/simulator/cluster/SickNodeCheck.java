package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;

import coterie.cluster.environment.Event;
import coterie.cluster.membership.JoinCodec;
import coterie.cluster.membership.JoinHandler;
import coterie.cluster.membership.JoinRequest;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.status.Health;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.Node;
import coterie.replication.replica.WriteRequest;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import coterie.simulator.cluster.SteadyLoad.Request;
import coterie.simulator.cluster.SteadyLoad.Sample;
import coterie.simulator.run.RingChangeScript;
import coterie.simulator.run.SimulatedOperator;
import coterie.storage.testkit.SimulatedDevice;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that clients do not notice an {@link Incident} on one node of four while it lasts. With N
 * = 3 and R = W = 2, every key keeps a healthy quorum. So no request may fail, and at most 1 in
 * 1,000 may take over 300 ms.
 *
 * <p>The exception is a write that the node had been given when the fault came, and that is unsafe
 * to resend. Nobody else can know whether it was applied.
 */
final class SickNodeCheck implements Interceptor {

    private static final long SLOW_REQUEST_NANOS = 300 * MILLIS;
    private static final int REQUESTS_PER_SLOW_REQUEST = 1_000;
    static final long SLOW_SYNC_NANOS = 400 * MILLIS;

    /** Longer than a ring lease, so that a sick leader must be replaced. */
    private static final long INCIDENT_MILLIS = 15_000;

    /** Every node must know of a disk fault after this time. */
    private static final long DETECTION_MILLIS = 3_000;

    private static final long RECOVERY_MILLIS = 30_000;
    private static final long CALM_MILLIS = 2_000;
    private static final long STEP_MILLIS = 100;

    /** A peer cannot notice a fault sooner than its slowest round trip with a sync. */
    private static final long ROUND_TRIP_NANOS = 7 * MILLIS;

    private static final int MAX_EXAMPLES = 3;

    private record Forward(NodeId to, Key key, long nanos) {}

    private final Incident incident;
    private final Predicate<Message> isDropped;
    private final SimulatedCluster cluster;
    private final RingChangeScript script;
    private final SteadyLoad load;
    private final Machine sick;
    private final Set<SimulatedProcess> started = new HashSet<>();
    private final List<Forward> forwards = new ArrayList<>();
    private final List<Long> faultTimesNanos = new ArrayList<>();

    /** Each missed target, with the time at which it was first missed. */
    private final Map<String, Long> misses = new LinkedHashMap<>();

    private long beganNanos;
    private long lastProposalToSickNanos;

    /**
     * @param isDropped selects messages to lose, as a planted fault
     */
    SickNodeCheck(
            long seed, Incident incident, boolean isLeaderSick, Predicate<Message> isDropped) {
        SplittableRandom random = new SplittableRandom(seed);
        this.incident = incident;
        this.isDropped = isDropped;
        this.cluster =
                startCluster(
                        scenario(seed, 4, LatencyModel.VARIED, PlantedFault.NONE), random, this);
        this.script =
                new RingChangeScript(
                        cluster, new SimulatedOperator(cluster, random.split()), random.split());
        this.load = new SteadyLoad(cluster, random.split(), this::readyProcesses);
        this.sick = isLeaderSick ? script.leader() : script.anyMemberExcept(script.leader());
    }

    /** Starts all nodes, and lets them settle. */
    static SimulatedCluster startCluster(
            Scenario scenario, SplittableRandom random, Interceptor interceptor) {
        SimulatedCluster cluster =
                new SimulatedCluster(
                        scenario,
                        new TracedScheduler(new TraceHash((_, _, _) -> {})),
                        random.split(),
                        NodeObserver.NONE);
        cluster.setMaxQueuedUpdates(NodeSettings.DEFAULT.maxRequestsInFlight());
        cluster.beginHealing();
        cluster.enableStrongKeys();
        cluster.machines().forEach(Machine::start);
        cluster.scheduler().time().advanceMillis(10_000 + random.nextLong(1_000));
        cluster.setInterceptor(interceptor);
        return cluster;
    }

    /** Nodes with the default lease and voters, and no faults of their own. */
    static Scenario scenario(long seed, int nodes, LatencyModel latency, PlantedFault fault) {
        Scenario base = Scenario.forTranscript(nodes, true);
        return new Scenario(
                seed,
                base.ring(),
                IntStream.range(0, nodes).mapToObj(node -> 1 + node % 2).toList(),
                List.of(),
                0,
                0,
                0,
                base.maxRequestsInFlight(),
                base.maxSiblings(),
                Scenario.NetworkFaults.NONE,
                base.nodeFailures(),
                latency,
                base.repairConfig(),
                MembershipChurn.onDemand(RingSettings.DEFAULT, 0),
                fault);
    }

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    @Override
    public @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        if (message instanceof WriteRequest.ForwardWrite write) {
            forwards.add(new Forward(to, write.key(), now()));
        } else if (message instanceof RegisterRequest.Propose proposal) {
            forwards.add(new Forward(to, proposal.key(), now()));
            if (to.equals(sick.id())) {
                lastProposalToSickNanos = now();
            }
        }
        return isDropped.test(message) ? null : message;
    }

    /** Returns the targets that were missed. */
    List<String> run() {
        load.start();
        advance(CALM_MILLIS);
        beganNanos = now();
        happen();
        awaitRecovery();
        List<Sample> samples = load.finish();

        List<String> report = new ArrayList<>();
        misses.forEach((miss, nanos) -> report.add(miss + " at " + timeOf(nanos)));
        cluster.violations().toList().forEach(violation -> report.add(violation.toString()));
        report.addAll(judge(samples, false));
        if (incident.keepsNodeServing()) {
            report.addAll(judge(samples, true));
        }
        return report;
    }

    private void happen() {
        switch (incident) {
            case SLOW_DISK -> breakDisks(Health.DISK_SLOW, disk -> disk.slowDown(SLOW_SYNC_NANOS));
            case HUNG_DISK -> breakDisks(Health.DISK_HUNG, SimulatedDevice::hang);
            case FAILED_DISK, JOIN_WITH_FAILED_DISK -> {
                if (incident == Incident.JOIN_WITH_FAILED_DISK) {
                    script.after(DETECTION_MILLIS, () -> requestJoin(script.addMachine("n5")));
                }
                breakDisks(Health.DISK_FAILED, SimulatedDevice::fail);
                restart();
            }
            case FULL_DISK -> {
                faultTimesNanos.add(now());
                fillDisks(sick);
                expectThroughout(Health.DISK_FULL);
                require(
                        cluster.eventCounts().get(Event.STRONG_ROUND) < 2 * load.strongWriteCount(),
                        "strong keys are repaired in vain");
                sick.clearDiskFaults();
            }
            case FREEZE -> freeze(INCIDENT_MILLIS);
            case STUTTER -> {
                for (long millis = 0; millis < INCIDENT_MILLIS; millis += 1_000) {
                    freeze(500);
                    advance(500);
                }
            }
            case CRASH -> {
                faultTimesNanos.add(now());
                sick.crash();
                advance(INCIDENT_MILLIS);
                sick.start();
            }
            case NEW_DISK -> {
                faultTimesNanos.add(now());
                sick.crash();
                sick.wipe(IntStream.range(0, sick.shardCount()).boxed().toList());
                advance(CALM_MILLIS);
                sick.start();
            }
            case REPLACEMENT -> {
                faultTimesNanos.add(now());
                script.replace(sick.id().value(), "n5", true);
            }
            case RESTART -> restart();
            case JOIN -> script.join("n5");
            case LEAVE -> script.leave(sick.id().value());
            case ALL_DISKS_SLOW -> {
                cluster.machines()
                        .forEach(machine ->
                                machine.disks()
                                        .devices()
                                        .forEach(disk -> disk.slowDown(SLOW_SYNC_NANOS)));
                expectThroughout(Health.HEALTHY);
                cluster.machines().forEach(Machine::clearDiskFaults);
            }
        }
    }

    /** Asks as a real node does. The script alone would bypass the handler that defers a join. */
    private void requestJoin(Machine joining) {
        Runnable retry = () -> script.after(1_000, () -> requestJoin(joining));
        NodeId id = joining.id();
        JoinRequest request =
                new JoinRequest(
                        Member.of(id),
                        SimulatedCluster.address(id),
                        null,
                        null,
                        JoinCodec.formats(),
                        ClusterVersion.LATEST.metadataFormat(),
                        false,
                        null);
        Node contact = script.anyMemberExcept(sick).process().node();
        // The handler reads a snapshot once the join is committed, and the simulator takes over.
        new JoinHandler(
                        ClusterId.of(List.of(id), 1),
                        contact,
                        contact,
                        _ -> script.after(0, () -> cluster.joinSimulator().tryJoin(joining)))
                .handle(JoinCodec.encode(request), _ -> retry.run());
    }

    /** Leaves only the reserve for deletes. */
    static void fillDisks(Machine machine) {
        IntStream.range(0, machine.shardCount()).forEach(shard -> machine.fillDisk(shard, false));
    }

    private void breakDisks(Health expected, Consumer<SimulatedDevice> fault) {
        faultTimesNanos.add(now());
        sick.disks().devices().forEach(fault);
        expectThroughout(expected);
        for (SimulatedProcess process : cluster.processes()) {
            require(
                    !sick.id().equals(process.node().metadataLog().leader()),
                    "the sick node still leads");
        }
        sick.clearDiskFaults();
    }

    /** Lets the incident last, while all initial members must agree on who is sick. */
    private void expectThroughout(Health healthOfSickNode) {
        advance(DETECTION_MILLIS);
        List<NodeId> members = cluster.scenario().nodes();
        for (long millis = DETECTION_MILLIS; millis < INCIDENT_MILLIS; millis += STEP_MILLIS) {
            for (NodeId observer : members) {
                for (NodeId member : members) {
                    Health expected = member.equals(sick.id()) ? healthOfSickNode : Health.HEALTHY;
                    Health seen = cluster.machine(observer).process().node().healthOf(member);
                    require(seen == expected, member + " is seen as " + seen + ", not " + expected);
                }
            }
            advance(STEP_MILLIS);
        }
    }

    /** The storage threads stop too, so a sync that is in progress seems to take as long. */
    private void freeze(long millis) {
        faultTimesNanos.add(now());
        sick.process().suspend(millis * MILLIS);
        sick.disks().devices().forEach(SimulatedDevice::hang);
        advance(millis);
        sick.clearDiskFaults();
    }

    private void restart() {
        sick.stopCleanly(true, 0, () -> script.after(CALM_MILLIS, sick::start));
    }

    private void awaitRecovery() {
        for (long millis = 0; millis < RECOVERY_MILLIS && !hasRecovered(); millis += STEP_MILLIS) {
            advance(STEP_MILLIS);
        }
        long recoveredNanos = now();
        advance(CALM_MILLIS);
        require(hasRecovered(), "the cluster has not recovered");
        if (incident == Incident.RESTART) {
            require(lastProposalToSickNanos > recoveredNanos, "the node does not propose again");
        }
        require(
                sick.isRetired()
                        || forwards.stream()
                                .anyMatch(forward ->
                                        forward.to().equals(sick.id())
                                                && forward.nanos() > recoveredNanos),
                "no write is forwarded to the recovered node");
    }

    private boolean hasRecovered() {
        int expectedNodes =
                switch (incident) {
                    case JOIN, JOIN_WITH_FAILED_DISK -> 5;
                    case LEAVE -> 3;
                    default -> 4;
                };
        List<SimulatedProcess> ready = readyProcesses();
        return ready.size() == expectedNodes
                && !script.membership().hasChange()
                && ready.stream().map(SimulatedProcess::node).allMatch(this::seesAllAsHealthy);
    }

    private boolean seesAllAsHealthy(Node node) {
        return cluster.nodes().stream()
                .allMatch(member ->
                        node.isReachable(member) && node.healthOf(member) == Health.HEALTHY);
    }

    /** The processes to which a load balancer would send requests. */
    private List<SimulatedProcess> readyProcesses() {
        List<SimulatedProcess> ready = new ArrayList<>();
        for (SimulatedProcess process : cluster.processes()) {
            Node node = process.node();
            if (node.hasLease(process.clockNanos())
                    && node.healthOf(node.self()) != Health.STARTING
                    && node.isVerified()
                    && node.clusterMillis() != Value.NO_TIME) {
                started.add(process);
            }
            if (started.contains(process)
                    && !process.machine().isStopping()
                    && process.stalledUntilNanos() <= now()) {
                ready.add(process);
            }
        }
        return ready;
    }

    /** The sick node's own clients may be slow until it has had the time to notice its fault. */
    private List<String> judge(List<Sample> all, boolean isThroughSickNode) {
        List<Sample> samples =
                all.stream()
                        .filter(sample ->
                                sample.request().through().equals(sick.id()) == isThroughSickNode)
                        .filter(sample ->
                                sample.endedNanos() >= beganNanos && !wasCaughtByFault(sample))
                        .toList();
        long timedFromNanos = isThroughSickNode ? beganNanos + DETECTION_MILLIS * MILLIS : 0;
        List<Sample> failed = samples.stream().filter(sample -> !sample.hasSucceeded()).toList();
        List<Sample> slow =
                samples.stream()
                        .filter(sample -> sample.request().sentNanos() >= timedFromNanos)
                        .filter(sample -> sample.latencyNanos() > SLOW_REQUEST_NANOS)
                        .toList();
        String ofAll =
                " of "
                        + samples.size()
                        + " requests through "
                        + (isThroughSickNode ? "the sick node" : "healthy nodes");
        List<String> report = new ArrayList<>();
        if (!failed.isEmpty()) {
            report.add(failed.size() + ofAll + " failed: " + describe(failed));
        }
        if (slow.size() > samples.size() / REQUESTS_PER_SLOW_REQUEST
                && incident != Incident.ALL_DISKS_SLOW) {
            report.add(slow.size() + ofAll + " were slow: " + describe(slow));
        }
        return report;
    }

    private boolean wasCaughtByFault(Sample sample) {
        return sample.request().type().isUnsafeToResend()
                && faultTimesNanos.stream()
                        .anyMatch(faultNanos ->
                                sample.endedNanos() >= faultNanos
                                        && wasGivenToSickNode(
                                                sample.request(), faultNanos + ROUND_TRIP_NANOS));
    }

    private boolean wasGivenToSickNode(Request request, long byNanos) {
        return request.sentNanos() <= byNanos
                && (request.through().equals(sick.id())
                        || forwards.stream()
                                .filter(forward ->
                                        forward.nanos() >= request.sentNanos()
                                                && forward.nanos() <= byNanos)
                                .anyMatch(forward ->
                                        forward.to().equals(sick.id())
                                                && forward.key().equals(request.key())));
    }

    private String describe(List<Sample> samples) {
        Map<SteadyLoad.Type, Integer> counts = new TreeMap<>();
        samples.forEach(sample -> counts.merge(sample.request().type(), 1, Integer::sum));
        StringBuilder text = new StringBuilder(counts + ", with " + sick.id() + " sick");
        for (int i = 0; i < samples.size(); i += Math.ceilDiv(samples.size(), MAX_EXAMPLES)) {
            Sample sample = samples.get(i);
            Request request = sample.request();
            text.append(
                    "\n    %s %s of %s through %s, from %s to %s: %s"
                            .formatted(
                                    request.kind(),
                                    request.type(),
                                    request.key(),
                                    request.through(),
                                    timeOf(request.sentNanos()),
                                    timeOf(sample.endedNanos()),
                                    sample.hasSucceeded() ? "succeeded" : sample.outcome()));
        }
        return text.toString();
    }

    private void require(boolean condition, String miss) {
        if (!condition) {
            misses.putIfAbsent(miss, now());
        }
    }

    private String timeOf(long nanos) {
        return (nanos - beganNanos) / MILLIS + " ms";
    }

    private long now() {
        return cluster.scheduler().now();
    }

    private void advance(long millis) {
        cluster.scheduler().time().advanceMillis(millis);
    }
}
