package coterie.simulator.cluster;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Name;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MemberDirectories;
import coterie.cluster.status.Losses;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.simulator.cluster.PlainOperator.Action;
import coterie.simulator.run.DiskWipes;
import coterie.simulator.run.NetworkPartitions;
import coterie.simulator.run.SimulatedOperator;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Injects the faults, and takes the actions, that a {@link PlainDraw} has chosen. */
final class PlainOperator {
    private static final long TIMEOUT_MILLIS = 5_000;

    /** A fault must end by itself, and tell the timeline which nodes it disturbs. */
    @SuppressWarnings("ImmutableEnumChecker") // the tasks have no state
    enum Action {
        CRASH(60, PlainOperator::crash),
        RESTART(30, PlainOperator::restart),
        PAUSE(15, PlainOperator::pause),
        PARTITION(30, PlainOperator::partition),
        REPLACE_DISK(25, PlainOperator::replaceDisk),
        CHANGE_RING(40, PlainOperator::startRingChanges),
        CHANGE_N(55, operator -> operator.change(Name.N)),
        CHANGE_R(20, operator -> operator.change(Name.R)),
        CHANGE_W(30, operator -> operator.change(Name.W)),
        CHANGE_QUORUM(15, operator -> operator.change(Name.QUORUM)),
        CHANGE_CONFLICT(15, operator -> operator.change(Name.CONFLICT)),
        CHANGE_TTL(10, operator -> operator.change(Name.TTL)),
        CORRUPT_RECORD(20, operator -> operator.damage(PlainDamage.Kind.CORRUPT_RECORD)),
        SALVAGE(20, operator -> operator.damage(PlainDamage.Kind.SALVAGE)),
        LOSE_SHARD(10, operator -> operator.damage(PlainDamage.Kind.MISSING_SHARD)),
        ACCEPT_LOSS(30, PlainOperator::acceptReportedLosses),
        HALF_OPEN_LINK(20, PlainOperator::blockConnections),
        START_OLD_DIRECTORY(20, PlainOperator::startOldDirectory),
        DROP(20, operator -> operator.isDropDue = true),
        ROLL_BACK(15, operator -> operator.rollbacks.snapshotOrRollBack());

        final int percentOfSeeds;
        private final Consumer<PlainOperator> task;

        Action(int percentOfSeeds, Consumer<PlainOperator> task) {
            this.percentOfSeeds = percentOfSeeds;
            this.task = task;
        }

        boolean isDamage() {
            return this == CORRUPT_RECORD || this == SALVAGE || this == LOSE_SHARD;
        }
    }

    private final PlainDraw draw;
    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final PlainOracle oracle;
    private final SplittableRandom random;
    private final SimulatedOperator ringOperator;
    private final PlainRollbacks rollbacks;
    private final List<Action> actions;
    private final PlainClient.Fault fault;
    private boolean isResting;
    private boolean hasRested;
    private boolean isDropDue;

    PlainOperator(
            PlainDraw draw,
            PlainTimeline timeline,
            PlainOracle oracle,
            SplittableRandom random,
            PlainClient.Fault fault) {
        this.fault = fault;
        this.draw = draw;
        this.oracle = oracle;
        this.timeline = timeline;
        this.cluster = timeline.cluster;
        this.random = random;
        this.ringOperator = new SimulatedOperator(cluster, random.split());
        this.rollbacks = new PlainRollbacks(timeline, random, this::loseDisk);
        this.actions = new ArrayList<>(draw.actions());
    }

    /** Returns whether every node has the drawn properties. */
    boolean configureBucket() {
        BucketProperties bystander =
                new BucketProperties(
                        draw.bystanderN(),
                        ReplicaCount.Symbolic.QUORUM,
                        ReplicaCount.Symbolic.QUORUM,
                        Quorum.Kind.SLOPPY,
                        BucketProperties.DEFAULT.conflict());
        return (!draw.hasBystander() || set(PlainDraw.BYSTANDER, bystander))
                && (draw.bucket().equals(BucketProperties.DEFAULT)
                        || set(PlainDraw.BUCKET, draw.bucket()));
    }

    private boolean set(String bucket, BucketProperties properties) {
        List<Boolean> results = new ArrayList<>();
        send(new Command.SetBucket(bucket, properties), results::add);
        return timeline.await(2 * TIMEOUT_MILLIS, () -> !results.isEmpty()) && results.getFirst();
    }

    void start(long durationMillis) {
        if (draw.scenario().churn().versions().upgradesMidway()) {
            timeline.after(random.nextLong(durationMillis), cluster::upgrade);
        }
        actLater();
    }

    private void actLater() {
        timeline.after(
                drawMillis(1_500),
                () -> {
                    if (!cluster.isHealing() && !actions.isEmpty()) {
                        if (!isResting) {
                            PlainDraw.pick(random, actions).task.accept(this);
                        }
                        actLater();
                    }
                });
    }

    /** Some pauses and outages are so long that requests must succeed, and changes can end. */
    private long drawMillis(long usualLimit) {
        return random.nextLong(1, usualLimit)
                + (random.nextInt(8) == 0 ? PlainTimeline.CALM_MILLIS : 0);
    }

    /** Lets the time pass without new faults. */
    void rest(long millis) {
        isResting = true;
        timeline.advance(millis);
        isResting = false;
        hasRested = true;
    }

    void heal() {
        timeline.record("healing");
        reconnect();
        ringOperator.stop();
        cluster.beginHealing();
        cluster.machines().forEach(Machine::start);
    }

    /** Returns whether the ring changes have ended. */
    boolean finishRingChanges() {
        Membership membership = timeline.metadata().membership();
        // The removal of a dead member is rejected while fewer than n members would remain.
        if (membership.pendingChange() == null
                && timeline.bucket().n() > BucketProperties.DEFAULT.n()
                && membership.states().keySet().stream()
                        .anyMatch(node -> cluster.machine(node).isDeclaredDead())) {
            set(
                    PlainDraw.BUCKET,
                    timeline.bucket()
                            .patched(EnumSet.of(Name.N, Name.R, Name.W), BucketProperties.DEFAULT));
        }
        return ringOperator.isDone();
    }

    private Machine anyMachine() {
        return PlainDraw.pick(random, cluster.machines());
    }

    private void startLater(Machine machine) {
        timeline.after(drawMillis(2_500), machine::start);
    }

    private void crash() {
        Machine machine = anyMachine();
        machine.crash();
        startLater(machine);
    }

    private void restart() {
        Machine machine = anyMachine();
        machine.stopCleanly(true, Scenario.MILLIS, () -> startLater(machine));
    }

    private void pause() {
        SimulatedProcess process = anyMachine().process();
        if (process != null && process.stalledUntilNanos() <= timeline.now()) {
            long millis = random.nextLong(3_000);
            timeline.record("pause " + process.self() + " for " + millis + " ms");
            timeline.disturb(process.self(), millis);
            process.suspend(millis * Scenario.MILLIS);
        }
    }

    private void partition() {
        List<NodeId> nodes = cluster.nodes();
        if (nodes.size() > 1 && !cluster.network().isPartitioned()) {
            new NetworkPartitions(cluster, random).split();
            timeline.record(
                    "block "
                            + nodes.stream()
                                    .flatMap(from ->
                                            nodes.stream()
                                                    .filter(to ->
                                                            cluster.network().isBlocked(from, to))
                                                    .map(to -> from + ">" + to))
                                    .toList());
            timeline.after(drawMillis(3_000), this::reconnect);
        }
    }

    /** Closes a node's peer port to one peer or to all. The node can still connect to them. */
    private void blockConnections() {
        NodeId from = anyMachine().id();
        NodeId to = anyMachine().id();
        if (cluster.nodes().size() > 1 && !cluster.network().isPartitioned()) {
            NetworkPartitions partitions = new NetworkPartitions(cluster, random);
            if (from.equals(to) || random.nextBoolean()) {
                timeline.record("close the peer port of " + to);
                partitions.closePeerPort(to);
            } else {
                timeline.record("block the connections " + from + ">" + to);
                partitions.blockConnections(from, to);
            }
            // Long enough for heartbeats to time out, and short leases to expire.
            timeline.after(drawMillis(8_000), this::reconnect);
        }
    }

    private void reconnect() {
        if (cluster.network().isPartitioned()) {
            timeline.record("reconnect");
            cluster.network().heal();
            cluster.nodes().forEach(node -> timeline.disturb(node, 0));
        }
    }

    private void replaceDisk() {
        loseDisk(new DiskWipes(cluster, random)::wipeRandomMachine);
    }

    private @Nullable Machine loseDisk(Supplier<@Nullable Machine> loss) {
        Machine victim = new PlainDamage(timeline, oracle, random).loseDisk(loss);
        if (victim != null) {
            startLater(victim);
        }
        return victim;
    }

    private boolean replaceDirectory(Machine victim) {
        List<Integer> shards = IntStream.range(0, victim.shardCount()).boxed().toList();
        return loseDisk(() -> new DiskWipes(cluster, random).wipe(victim, shards)) != null;
    }

    /** Lets a new directory run, but not register, and then replaces it too. */
    private void replaceUnrecorded(Machine machine) {
        if (timeline.muted.add(machine.id())) {
            timeline.after(
                    drawMillis(5_000),
                    () -> {
                        timeline.muted.remove(machine.id());
                        timeline.disturb(machine.id(), 0);
                        if (!cluster.isHealing() && !machine.isRetired()) {
                            replaceDirectory(machine);
                        }
                    });
        }
    }

    /** Replaces a data directory, or starts one that was replaced while its successor is down. */
    private void startOldDirectory() {
        List<Machine> successors =
                cluster.machines().stream()
                        .filter(machine -> machine.predecessor() != null)
                        .toList();
        if (successors.isEmpty() || random.nextInt(4) == 0) {
            Machine victim = anyMachine();
            if (replaceDirectory(victim) && random.nextInt(3) == 0) {
                replaceUnrecorded(victim);
            }
            return;
        }
        Machine successor = PlainDraw.pick(random, successors);
        Machine old = successor.predecessor();
        // An unrecorded directory that has never run is no different from a new one.
        boolean hasRun = old.storedRunHistory().currentAtMillis() > 0;
        MemberDirectories.Registration takeover =
                timeline.metadata().directories().lastTakeoverOf(successor.id());
        boolean hasTakenOver =
                takeover != null
                        && takeover.current() == successor.directoryId().value()
                        && (takeover.replaced().contains(old.directoryId().value()) || hasRun);
        // A directory that was rejected once knows it, so its first start waits for the purge.
        if (hasTakenOver && (hasRested || !draw.awaitsPurge())) {
            timeline.record("the old directory of " + successor.id() + " returns");
            successor.startPredecessor();
            startLater(successor);
        }
    }

    private void damage(PlainDamage.Kind kind) {
        new PlainDamage(timeline, oracle, random).inject(kind, this::startLater);
    }

    void scrub() {
        timeline.record("scrub");
        cluster.servingProcesses().forEach(process -> process.node().repair().startScrub(() -> {}));
    }

    /** No strong key is written, but their lost partitions block ring changes all the same. */
    void acceptLostVotes() {
        cluster.servingProcesses().stream()
                .map(SimulatedProcess::node)
                .filter(node -> node.strongKeys().strongStatus().lostPartitions() > 0)
                .findFirst()
                .ifPresent(node ->
                        node.propose(
                                new Command.AcceptLoss(node.topology().epoch()),
                                TIMEOUT_MILLIS * Scenario.MILLIS,
                                _ -> {}));
    }

    void acceptReportedLosses() {
        Losses reported = oracle.losses.reported();
        if (reported.count() > 0) {
            timeline.record("accept the loss of " + reported.describe());
            long timeoutNanos = TIMEOUT_MILLIS * Scenario.MILLIS;
            oracle.losses.onAcceptance(timeoutNanos);
            PlainDraw.pick(random, cluster.servingProcesses())
                    .node()
                    .repair()
                    .acceptLosses(timeoutNanos, _ -> {});
        }
    }

    /** Joins, leaves, removals and replacements then follow each other. */
    private void startRingChanges() {
        actions.remove(Action.CHANGE_RING);
        ringOperator.start();
    }

    private void change(Name name) {
        BucketProperties current = timeline.bucket();
        int n = name == Name.N ? PlainDraw.drawN(random) : current.n();
        Set<Name> names = EnumSet.of(name);
        if (Math.max(current.r().resolve(n), current.w().resolve(n)) > n) {
            names.addAll(List.of(Name.R, Name.W));
        }
        Command.SetBucket set =
                new Command.SetBucket(
                        PlainDraw.BUCKET,
                        current.patched(names, PlainDraw.properties(n, random)),
                        fault == PlainClient.Fault.FORGETS_EARLIER_N);
        send(random.nextBoolean() ? new Command.PatchBucket(names, set) : set, _ -> {});
    }

    /** Like the command, it removes the properties only if every page of keys was deleted. */
    void dropIfDue(PlainClient client) {
        if (isDropDue) {
            timeline.record("drop the bucket");
            if (client.deleteBucket()) {
                boolean forgets = fault == PlainClient.Fault.DROP_FORGETS_EARLIER_N;
                send(new Command.RemoveBucket(PlainDraw.BUCKET, forgets), _ -> {});
            }
            isDropDue = false;
        }
    }

    private void send(Command.OnBucket command, Consumer<Boolean> listener) {
        if (!cluster.servingProcesses().isEmpty()) {
            SimulatedProcess process = PlainDraw.pick(random, cluster.servingProcesses());
            timeline.record("change the bucket through " + process.self());
            process.node()
                    .changeBucket(
                            command,
                            TIMEOUT_MILLIS * Scenario.MILLIS,
                            (result, isPartial) ->
                                    listener.accept(
                                            result instanceof ProposalResult.Committed
                                                    && !isPartial));
        }
    }
}
