package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;
import static coterie.simulator.cluster.SteadyLoad.TIMEOUT_NANOS;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.status.Health;
import coterie.node.Node;
import coterie.replication.replica.WriteRequest;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.cluster.SteadyLoad.Request;
import coterie.simulator.cluster.SteadyLoad.Sample;
import coterie.simulator.run.ResponseChecker;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDevice;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.MapWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends every type of request, with every kind of quorum, through a sick node, another replica and
 * a node that is no replica. It does so in every {@link Phase} of one or more {@link Sickness}es.
 *
 * <p>Each request has its own key, with a replica on a sick node. So every dot can be attributed to
 * a request, and compared with its response.
 */
final class SicknessMatrix implements Interceptor {

    private static final int N = 3;
    private static final int QUORUM = 2;
    private static final long INTERVAL_NANOS = 3 * MILLIS;

    /** Long enough to send all requests of a phase. */
    private static final long SENDING_MILLIS = 500;

    private static final long PHASE_MILLIS = SENDING_MILLIS + TIMEOUT_NANOS / MILLIS;
    private static final long RECOVERY_MILLIS = 10_000;

    /** A forwarded write's timeout does not run while it is on the network. */
    private static final long TRANSIT_NANOS = 5 * MILLIS;

    /** The real transport has then closed a silent connection. A simulated link never does. */
    private static final long SILENCE_NANOS = 6_000 * MILLIS;

    /** Requests may fail while a fault begins or ends, but their responses must be true. */
    private enum Phase {
        BEGINNING,
        DETECTED,
        ENDING,
        RECOVERED
    }

    private static final class Cell {
        final Phase phase;
        final Request request;
        final List<Long> dotNanos = new ArrayList<>();
        @Nullable Sample sample;

        Cell(Phase phase, Request request) {
            this.phase = phase;
            this.request = request;
        }
    }

    private final SplittableRandom random;
    private final SimulatedCluster cluster;
    private final SteadyLoad load;
    private final Map<NodeId, Sickness> sick = new TreeMap<>();
    private final Map<NodeId, Sickness> active = new TreeMap<>();
    private final Set<NodeId> imminent = new TreeSet<>();
    private final Map<Key, Cell> cells = new LinkedHashMap<>();
    private final Map<String, List<String>> misses = new TreeMap<>();
    private int keyCount;
    private long endNanos;

    SicknessMatrix(long seed, int nodes, List<Sickness> sicknesses, PlantedFault fault) {
        this.random = new SplittableRandom(seed);
        this.cluster =
                SickNodeCheck.startCluster(
                        SickNodeCheck.scenario(seed, nodes, LatencyModel.VARIED, fault),
                        random,
                        this);
        this.load = new SteadyLoad(cluster, random.split(), cluster::processes);
        load.initializeStrongKeys();
        // The sick nodes share keys, or a pair would be just two single faults.
        List<NodeId> replicas = new ArrayList<>(primaries(newKeyOn(pick(cluster.nodes()), N)));
        Collections.shuffle(replicas, random);
        sicknesses.forEach(sickness -> sick.put(replicas.removeLast(), sickness));
    }

    /** Returns each rule that was broken, with an example. */
    List<String> run() {
        long detectedMillis =
                SENDING_MILLIS
                        + sick.values().stream()
                                .mapToLong(Sickness::detectionMillis)
                                .max()
                                .orElseThrow();
        // The first second is for the values that the requests will find.
        long detectedNanos = now() + (1_000 + detectedMillis) * MILLIS;
        long endingNanos = detectedNanos + PHASE_MILLIS * MILLIS;
        endNanos = endingNanos + random.nextLong(SENDING_MILLIS * MILLIS);
        long recoveredNanos = endNanos + RECOVERY_MILLIS * MILLIS;
        sick.forEach((node, sickness) -> {
            long latestNanos = detectedNanos - sickness.detectionMillis() * MILLIS;
            scheduleBeginning(node, latestNanos - SENDING_MILLIS * MILLIS);
        });
        schedule(Phase.DETECTED, detectedNanos);
        schedule(Phase.ENDING, endingNanos);
        schedule(Phase.RECOVERED, recoveredNanos);

        advanceTo(detectedNanos);
        sick.forEach((node, sickness) -> {
            // A disk is slow only in comparison with those of its peers.
            if (sickness != Sickness.SLOW || sick.size() == 1) {
                checkHealth(node, sickness.health());
            }
        });
        advanceTo(endingNanos);
        cellsOf(Phase.DETECTED).forEach(this::checkDetected);
        advanceTo(endNanos);
        sick.keySet().forEach(this::cure);
        advanceTo(recoveredNanos);
        cluster.nodes().forEach(node -> checkHealth(node, Health.HEALTHY));
        advanceTo(recoveredNanos + 2 * SENDING_MILLIS * MILLIS);
        cellsOf(Phase.RECOVERED)
                .forEach(cell -> require(hasSucceeded(cell), "fails after the recovery", cell));
        cells.values().forEach(this::checkResponseIsTrue);
        advanceTo(now() + SENDING_MILLIS * MILLIS);

        cluster.violations().toList().forEach(each -> miss(each.rule().name(), each.toString()));
        load.failedPreparations().forEach(each -> miss("a preparation fails", each));
        List<String> report = new ArrayList<>();
        misses.forEach((rule, all) ->
                report.add(
                        "%s: %s (%s times): %s".formatted(sick, rule, all.size(), all.getFirst())));
        return report;
    }

    /** The fault strikes among the requests, if possible as a write is forwarded to the node. */
    private void scheduleBeginning(NodeId node, long nanos) {
        schedule(Phase.BEGINNING, nanos);
        at(nanos + random.nextLong(20 * INTERVAL_NANOS), () -> imminent.add(node));
        at(nanos + 50 * INTERVAL_NANOS + random.nextLong(INTERVAL_NANOS), () -> strike(node));
    }

    private void schedule(Phase phase, long firstNanos) {
        List<LongFunction<Request>> requests = new ArrayList<>();
        for (SteadyLoad.Type type : SteadyLoad.Type.values()) {
            for (Quorum.Kind kind : type.kinds()) {
                for (int route = 0; route < 3; route++) {
                    NodeId sickNode = pick(List.copyOf(sick.keySet()));
                    // The first replica is a strong key's proposer.
                    Key key = newKeyOn(sickNode, type.isStrongWrite() ? 1 : N);
                    NodeId through = route == 0 ? sickNode : healthyNode(key, route == 1);
                    requests.add(nanos -> new Request(type, kind, key, through, nanos));
                }
            }
        }
        Collections.shuffle(requests, random);
        for (int i = 0; i < requests.size(); i++) {
            Request request = requests.get(i).apply(firstNanos + i * INTERVAL_NANOS);
            at(now() + i * INTERVAL_NANOS, () -> load.prepare(request));
            at(request.sentNanos(), () -> send(new Cell(phase, request)));
        }
    }

    /** On three nodes, every node is a replica. */
    private NodeId healthyNode(Key key, boolean isReplica) {
        List<NodeId> nodes = new ArrayList<>(cluster.nodes());
        if (nodes.size() > N) {
            nodes.removeIf(node -> primaries(key).contains(node) != isReplica);
        }
        nodes.removeAll(sick.keySet());
        return pick(nodes);
    }

    private Key newKeyOn(NodeId replica, int amongFirst) {
        Key key;
        do {
            key = Key.of(SteadyLoad.BUCKET, ("k" + keyCount++).getBytes(UTF_8));
        } while (!cluster.primaries(key, amongFirst).contains(replica));
        return key;
    }

    private void send(Cell cell) {
        Request request = cell.request;
        // A frozen node would not even read the request from its socket.
        if (active.get(request.through()) != Sickness.FROZEN) {
            cells.put(request.key(), cell);
            load.send(
                    request,
                    outcome -> {
                        require(cell.sample == null, "gets two responses", cell);
                        cell.sample = new Sample(request, now(), outcome);
                    });
        }
    }

    private void strike(NodeId id) {
        if (!imminent.remove(id)) {
            return;
        }
        Machine machine = cluster.machine(id);
        SimulatedProcess process = machine.process();
        List<SimulatedDevice> devices = machine.disks().devices();
        active.put(id, sick.get(id));
        switch (sick.get(id)) {
            case SLOW -> devices.forEach(disk -> disk.slowDown(SickNodeCheck.SLOW_SYNC_NANOS));
            case HUNG -> devices.forEach(SimulatedDevice::hang);
            case FAILED -> devices.forEach(SimulatedDevice::fail);
            case FULL -> SickNodeCheck.fillDisks(machine);
            case CORRUPT -> {
                for (int shard = 0; shard < machine.shardCount(); shard++) {
                    // The kit accepts corruption only on a disk that a test has damaged.
                    machine.disks().disk(shard).loseRow(ShardTable.RECORDS, new byte[0]);
                    process.shards()
                            .get(shard)
                            .engine()
                            .stopAsCorrupt(new CorruptShardException("a page is corrupt"));
                }
            }
            case OVERLOADED -> addRecordMemory(process.node(), 1);
            case QUEUE_FULL -> {}
            case STARTING -> restart(machine);
            case STOPPING -> process.node().beginStop(() -> {});
            case CUT_OFF -> {
                for (NodeId peer : cluster.nodes()) {
                    if (!peer.equals(id)) {
                        block(id, peer);
                        block(peer, id);
                    }
                }
            }
            case FROZEN -> {
                process.suspend(endNanos - now());
                devices.forEach(SimulatedDevice::hang);
            }
        }
    }

    private void block(NodeId from, NodeId to) {
        cluster.network().block(from, to);
        at(now() + SILENCE_NANOS, () -> cluster.machine(from).process().link(to).disconnect());
    }

    private void cure(NodeId id) {
        Machine machine = cluster.machine(id);
        machine.clearDiskFaults();
        switch (active.remove(id)) {
            case FAILED, CORRUPT, STOPPING -> restart(machine);
            case OVERLOADED -> addRecordMemory(machine.process().node(), -1);
            case CUT_OFF -> cluster.network().heal();
            case SLOW, HUNG, FULL, QUEUE_FULL, STARTING, FROZEN -> {}
        }
    }

    private static void addRecordMemory(Node node, int timesLimit) {
        node.memory().records().forceAcquire(timesLimit * node.settings().maxRecordMemoryBytes());
    }

    private static void restart(Machine machine) {
        machine.crash();
        machine.start();
    }

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    @Override
    public @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        if (message instanceof WriteRequest.ForwardWrite && imminent.contains(to)) {
            at(now(), () -> strike(to));
        }
        boolean endsStart = message instanceof LeaseGrant || message instanceof WitnessReply;
        return endsStart && active.get(to) == Sickness.STARTING ? null : message;
    }

    @Override
    public CommitStep alterStep(NodeId node, CommitStep step) {
        return new CommitStep(
                step.slot(),
                step.update(),
                new DotCounter(step, active.get(node) == Sickness.QUEUE_FULL));
    }

    private final class DotCounter implements UpdateListener {
        private final CommitStep step;
        private final boolean isShed;

        /** A frozen node learns only later what its storage has applied. */
        private long appliedNanos;

        DotCounter(CommitStep step, boolean isShed) {
            this.step = step;
            this.isShed = isShed;
        }

        @Override
        public boolean isCallerWaiting() {
            appliedNanos = now();
            return !isShed && step.listener().isCallerWaiting();
        }

        @Override
        public void onApplied(Change change) {
            Cell cell = cells.get(step.slot().key());
            boolean isClientWrite =
                    switch (step.update()) {
                        case CoordinatedWrite _,
                                CoordinatedWrite.Restore _,
                                MapWrite _,
                                Merge.Touch _ ->
                                true;
                        default -> false;
                    };
            if (cell != null && isClientWrite && change instanceof Change.Store) {
                cell.dotNanos.add(appliedNanos);
            }
            step.listener().onApplied(change);
        }

        @Override
        public void onCompleted(UpdateOutcome outcome) {
            step.listener()
                    .onCompleted(
                            isShed
                                    ? new UpdateOutcome.Rejected(UpdateOutcome.Cause.OVERLOADED)
                                    : outcome);
        }
    }

    private void checkHealth(NodeId node, @Nullable Health expected) {
        Health health = cluster.machine(node).process().node().healthOf(node);
        if (expected != null && health != expected) {
            miss("reports the wrong health", node + " is " + health + ", not " + expected);
        }
    }

    private void checkDetected(Cell cell) {
        Request request = cell.request;
        SteadyLoad.Type type = request.type();
        Sickness ofEntry = sick.get(request.through());
        List<NodeId> full = fullReplicas(request.key());
        require(cell.sample != null, "gets no response", cell);
        if (ofEntry == Sickness.CUT_OFF && type == SteadyLoad.Type.PUT_TO_ONE) {
            require(hasSucceeded(cell), "fails although the cut-off node suffices", cell);
        } else if (ofEntry == Sickness.CUT_OFF && type.isOrdinaryWrite()) {
            require(isNotApplied(cell), "may be stored although W is impossible", cell);
        } else if ((ofEntry == null || ofEntry.servesClients()) && hasQuorum(request)) {
            require(hasSucceeded(cell), "fails despite a healthy quorum", cell);
        } else if (full.size() > N - QUORUM && type == SteadyLoad.Type.PUT) {
            require(outcome(cell) instanceof Failure.StorageFull, "hides a lack of room", cell);
        }
        if (type == SteadyLoad.Type.DELETE && hasSucceeded(cell)) {
            for (NodeId node : full) {
                require(
                        cluster.machine(node).durableRecord(request.key()).siblings().isAbsent(),
                        "does not reach the full node",
                        cell);
            }
        }
    }

    private boolean hasQuorum(Request request) {
        SteadyLoad.Type type = request.type();
        boolean hasFallbacks = request.kind() == Quorum.Kind.SLOPPY && cluster.nodes().size() > N;
        if (type == SteadyLoad.Type.PUT_TO_ONE || (type == SteadyLoad.Type.PUT && hasFallbacks)) {
            return true;
        }
        boolean readsAllPartitions =
                type == SteadyLoad.Type.LIST || type == SteadyLoad.Type.STRONG_LIST;
        long missing =
                sick.keySet().stream()
                        .filter(node ->
                                readsAllPartitions || primaries(request.key()).contains(node))
                        .filter(node -> !sick.get(node).servesAsReplica(type))
                        .count();
        return N - missing >= QUORUM;
    }

    private void checkResponseIsTrue(Cell cell) {
        Request request = cell.request;
        long deadline = request.sentNanos() + TIMEOUT_NANOS + TRANSIT_NANOS;
        require(cell.dotNanos.size() <= 1, "has two dots", cell);
        require(
                cell.dotNanos.stream().allMatch(nanos -> nanos <= deadline),
                "is applied after its timeout",
                cell);
        if (hasSucceeded(cell) && request.type().isOrdinaryWrite()) {
            require(!cell.dotNanos.isEmpty(), "is acknowledged without a dot", cell);
        }
        if (outcome(cell) instanceof Failure.StorageFull) {
            require(
                    fullReplicas(request.key()).size() > N - QUORUM
                            && request.type() != SteadyLoad.Type.PUT_TO_ONE,
                    "reports a full disk although enough replicas have room",
                    cell);
        }
        if (isNotApplied(cell)) {
            require(cell.dotNanos.isEmpty(), "is applied despite its response", cell);
            if (request.type().isStrongWrite()) {
                checkStrongKeyIsUnchanged(cell);
            }
        }
    }

    private void checkStrongKeyIsUnchanged(Cell cell) {
        Class<?> expected =
                cell.request.type() == SteadyLoad.Type.STRONG_DELETE
                        ? StrongOutcome.Found.class
                        : StrongOutcome.Absent.class;
        load.send(
                cell.request.withType(SteadyLoad.Type.STRONG_GET),
                read ->
                        require(
                                expected.isInstance(read),
                                "is applied despite its response",
                                cell));
    }

    private static @Nullable Object outcome(Cell cell) {
        return cell.sample == null ? null : cell.sample.outcome();
    }

    private static boolean hasSucceeded(Cell cell) {
        return cell.sample != null && cell.sample.hasSucceeded();
    }

    private static boolean isNotApplied(Cell cell) {
        return outcome(cell) instanceof WriteOutcome write
                && ResponseChecker.meansNotApplied(write);
    }

    private void require(boolean condition, String rule, Cell cell) {
        if (!condition) {
            Request request = cell.request;
            miss(
                    request.type() + " " + rule,
                    "%s, %s, %s on %s through %s: %s"
                            .formatted(
                                    cell.phase,
                                    request.kind(),
                                    request.key(),
                                    primaries(request.key()),
                                    request.through(),
                                    outcome(cell)));
        }
    }

    private void miss(String rule, String example) {
        misses.computeIfAbsent(rule, _ -> new ArrayList<>()).add(example);
    }

    private List<Cell> cellsOf(Phase phase) {
        return cells.values().stream().filter(cell -> cell.phase == phase).toList();
    }

    private List<NodeId> fullReplicas(Key key) {
        return primaries(key).stream().filter(node -> sick.get(node) == Sickness.FULL).toList();
    }

    private List<NodeId> primaries(Key key) {
        return cluster.primaries(key, N);
    }

    private NodeId pick(List<NodeId> nodes) {
        return nodes.get(random.nextInt(nodes.size()));
    }

    private long now() {
        return cluster.scheduler().now();
    }

    private void at(long nanos, Runnable task) {
        cluster.scheduler().after(nanos - now(), "the matrix", task);
    }

    private void advanceTo(long nanos) {
        cluster.scheduler().time().advanceNanos(nanos - now());
    }
}
