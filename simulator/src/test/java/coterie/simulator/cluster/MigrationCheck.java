package coterie.simulator.cluster;

import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.NodeMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.RingReport;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.testkit.VersionPlan;
import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.member.DurableState;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.simulator.check.MetadataLogChecker;
import coterie.simulator.run.DiskWipes;
import coterie.simulator.run.RingChangeScript;
import coterie.simulator.run.Simulation;
import coterie.storage.binary.MalformedException;
import coterie.storage.update.Change;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One {@link Simulation} in which all nodes start with metadata that needs a migration.
 *
 * <p>This build cannot serve at an old version. To get an old cluster with data, the run serves at
 * the previous version, stops all nodes, and rewrites their metadata logs in an old format. The
 * nodes then start with a hold, which is lifted later. Failures are injected throughout.
 */
final class MigrationCheck implements NodeObserver, Interceptor {

    private static final VersionPlan HELD = new VersionPlan(ClusterVersion.PREVIOUS, false);
    private static final List<ClusterVersion> OLD_VERSIONS =
            Stream.of(ClusterVersion.values())
                    .filter(version -> !version.isAtLeast(ClusterVersion.PREVIOUS))
                    .toList();

    private static final int RING_CHANGES = 3;
    private static final long POLL_MILLIS = 50;

    /** A run whose situation has not come about by then stops its nodes as they are. */
    private static final long MAX_WAIT_MILLIS = 20_000;

    /** How long one member gets no messages of the log, so that the others serve before it. */
    private static final long LAG_MILLIS = 4_000;

    /** How long the clients continue after the last step of the operator. */
    private static final long LOAD_MILLIS = 6_000;

    /** The state of the cluster when its nodes start with old metadata. */
    enum Situation {
        RING_CHANGE_AT_BEGIN,
        DEAD_MEMBER,
        RING_CHANGE_AT_SWITCH,
        FIXED_RING,
        /** The log is at its first slot, and there is no data. */
        NEW_CLUSTER;

        static Situation of(long seed) {
            return values()[Math.floorMod(seed - 1, values().length)];
        }
    }

    /**
     * @param reached the situation that came about, which may differ from the seed's
     */
    record Result(Situation reached, List<String> failures, long traceHash) {}

    private final long seed;
    private final Situation planned;
    private final SplittableRandom random;
    private final Set<String> failures = new LinkedHashSet<>();
    private final Set<SimulatedProcess> migrated = new HashSet<>();
    private RingChangeScript script;
    private SimulatedCluster cluster;
    private OldLogs logs;
    private @Nullable Situation reached;
    private @Nullable NodeId laggingMember;

    MigrationCheck(long seed) {
        this.seed = seed;
        this.planned = Situation.of(seed);
        this.random = new SplittableRandom(seed ^ 0x316A);
    }

    Result run() {
        Simulation.Result result = Simulation.observe(scenario(), this, this::start);

        result.violations().forEach(violation -> failures.add(violation.toString()));
        require(reached != null, "the nodes never had old metadata");
        require(metadata().isUpgradeFinal(), "the upgrade is not final");
        for (Machine machine : cluster.machines()) {
            SimulatedProcess process = machine.process();
            require(
                    !metadata().membership().states().containsKey(machine.id())
                            || (process != null && process.isServing()),
                    machine.id() + " does not serve after healing");
        }
        return new Result(
                Objects.requireNonNullElse(reached, planned),
                List.copyOf(failures),
                result.traceHash());
    }

    private Scenario scenario() {
        return switch (planned) {
            case RING_CHANGE_AT_BEGIN, RING_CHANGE_AT_SWITCH -> withRingChanges(RING_CHANGES, HELD);
            case DEAD_MEMBER -> withRingChanges(0, HELD).withSize(random.nextInt(4, 7), 6);
            case FIXED_RING ->
                    Scenario.of(seed, 0, 0, PlantedFault.NONE)
                            .with(MembershipChurn.fixedRing(HELD));
            case NEW_CLUSTER -> withRingChanges(1, new VersionPlan(ClusterVersion.V0_1, false));
        };
    }

    private Scenario withRingChanges(int changes, VersionPlan versions) {
        Scenario base = Scenario.withRingChanges(seed, changes, PlantedFault.NONE);
        return base.with(
                MembershipChurn.draw(random, changes, base.churn().logProtocol(), versions));
    }

    private void start(RingChangeScript newScript) {
        script = newScript;
        cluster = newScript.cluster();
        logs = new OldLogs(cluster);
        cluster.setInterceptor(this);
        cluster.metadataChecker()
                .addCommandListener(command ->
                        require(
                                !metadata().needsMigration() || command instanceof Command.Upgrade,
                                command + " was chosen before the migration"));
        if (planned == Situation.NEW_CLUSTER) {
            reached = planned;
            scheduleOperator();
        } else {
            if (cluster.scenario().churn().ringChangeCount() > 0 && random.nextBoolean()) {
                cluster.metadataChecker().addEpochListener(this::delayNewsOfStep);
            }
            script.after(random.nextLong(1_000, 3_000), () -> stopIfDue(MAX_WAIT_MILLIS));
        }
    }

    /** Keeps a member from learning of the step at which the nodes will be stopped. */
    private void delayNewsOfStep(Membership membership) {
        if (reached == null) {
            laggingMember =
                    situationOf(membership.pendingChange()) == planned
                            ? PlainDraw.pick(random, cluster.nodes())
                            : null;
        }
    }

    private void stopIfDue(long remainingMillis) {
        Membership membership = metadata().membership();
        Machine victim = planned == Situation.DEAD_MEMBER ? dispensableMember() : null;
        Situation situation = victim != null ? planned : situationOf(membership.pendingChange());
        // Old releases changed the ring only with all members.
        boolean canStop =
                cluster.metadataChecker().isBootstrapped()
                        && membership.missedChanges().equals(MissedChanges.NONE);
        if (!canStop || (situation != planned && remainingMillis > 0)) {
            script.after(POLL_MILLIS, () -> stopIfDue(remainingMillis - POLL_MILLIS));
            return;
        }
        reached = situation;
        laggingMember = null;
        restartAt(OLD_VERSIONS.get(random.nextInt(OLD_VERSIONS.size())));
        if (victim != null) {
            script.killAndRemove(victim.id().value());
        }
        scheduleOperator();
    }

    private static Situation situationOf(@Nullable PendingRingChange change) {
        if (change == null) {
            return Situation.FIXED_RING;
        }
        return change.step() == Step.BEGIN
                ? Situation.RING_CHANGE_AT_BEGIN
                : Situation.RING_CHANGE_AT_SWITCH;
    }

    /** Returns a random member if the guarantees tolerate its loss now, and otherwise null. */
    private @Nullable Machine dispensableMember() {
        Machine member = PlainDraw.pick(random, cluster.machines());
        List<Integer> shards = IntStream.range(0, member.shardCount()).boxed().toList();
        boolean isDispensable =
                cluster.machines().stream().noneMatch(Machine::isRecovering)
                        && cluster.hasMajorityWithout(member)
                        && new DiskWipes(cluster, random).isLossTolerable(member, shards);
        return isDispensable ? member : null;
    }

    private void restartAt(ClusterVersion version) {
        cluster.scheduler().trace("full stop", version.label());
        cluster.machines().forEach(Machine::crash);
        MetadataLogChecker checker = cluster.metadataChecker();
        Machine outdated =
                cluster.machines().stream().filter(this::mayStayBehind).findFirst().orElse(null);

        logs.convertTo(version);
        for (NodeId node : cluster.nodesIncludingRetired()) {
            Machine machine = cluster.machine(node);
            if (machine.metadataLogDisk() != null) {
                logs.replace(
                        machine,
                        checker.snapshotAt(
                                machine == outdated ? lastSlotOf(machine) : checker.latestSlot()));
            }
        }
        cluster.machines().forEach(machine -> script.after(random.nextLong(2_000), machine::start));
    }

    /**
     * Whether the machine has missed an epoch, and may start without it. The new logs have no
     * votes, so machines that are behind must not form a majority.
     */
    private boolean mayStayBehind(Machine machine) {
        if (machine.metadataLogDisk() == null) {
            return false;
        }
        Membership known = storedMetadata(machine).membership();
        return known.epoch().value() < metadata().membership().epoch().value()
                && known.missedChanges().equals(MissedChanges.NONE)
                && !lastSlotOf(machine).equals(LogSlot.ZERO)
                && cluster.metadataChecker().snapshotAt(lastSlotOf(machine)).voters().majority()
                        > 1;
    }

    /**
     * Lifts the hold. While a member is absent, the cluster can only get to the previous version.
     */
    private void scheduleOperator() {
        long holdMillis = random.nextLong(500, 6_000);
        boolean isMemberAbsent = reached == Situation.DEAD_MEMBER || random.nextBoolean();
        long upgradeMillis = holdMillis + (isMemberAbsent ? LAG_MILLIS + LOAD_MILLIS : 0);
        script.after(
                holdMillis,
                () -> {
                    require(metadata().needsMigration(), "the cluster migrated despite the hold");
                    laggingMember = PlainDraw.pick(random, cluster.nodes());
                    cluster.allowMigration();
                });

        script.after(holdMillis - 1, this::proposeTooEarly);
        script.after(holdMillis + LAG_MILLIS, () -> laggingMember = null);
        script.after(
                upgradeMillis, isMemberAbsent ? this::upgradeAfterMigration : cluster::upgrade);
        script.after(upgradeMillis + LOAD_MILLIS, () -> {});
    }

    /** An earlier upgrade would hide that the migration waits for the absent member. */
    private void upgradeAfterMigration() {
        if (metadata().needsMigration()) {
            cluster.scheduler()
                    .after(
                            POLL_MILLIS * Scenario.MILLIS,
                            "the operator",
                            this::upgradeAfterMigration);
        } else {
            cluster.upgrade();
        }
    }

    /** A real node makes such proposals when it starts. The log must hold them back. */
    private void proposeTooEarly() {
        cluster.processes()
                .forEach(process ->
                        script.propose(
                                process.self().value(),
                                new Command.Relocate(
                                        process.self(), SimulatedCluster.address(process.self()))));
    }

    @Override
    public @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        return to.equals(laggingMember) && message instanceof ConsensusMessage ? null : message;
    }

    @Override
    public void onSent(NodeId from, NodeId to, Packet packet) {
        if (!hasMigrated(from) && !isAllowedBeforeMigration(packet)) {
            failures.add(from + " sent " + packet.name() + " before its migration");
        }
    }

    /** A ring report would let the leader advance a ring change, and would earn a lease. */
    private static boolean isAllowedBeforeMigration(Packet packet) {
        try {
            Message message = ((MessageCodec.KnownMessage) packet.decode()).message();
            return message instanceof PeerReply.Refused
                    || (message instanceof NodeMessage && !(message instanceof RingReport));
        } catch (MalformedException malformed) {
            throw new AssertionError(malformed);
        }
    }

    /** Called for records and for hints. */
    @Override
    public void onMerged(NodeId node, Key key, Change change) {
        if (!hasMigrated(node)) {
            failures.add(node + " wrote " + key + " before its migration");
        }
    }

    /** Judges by the node's disk, because the node's own view is what is being tested. */
    private boolean hasMigrated(NodeId node) {
        if (cluster == null) {
            // The clients have not started yet, and every cluster is held until then.
            return planned != Situation.NEW_CLUSTER;
        }
        Machine machine = cluster.machine(node);
        if (!migrated.contains(machine.process()) && !storedMetadata(machine).needsMigration()) {
            migrated.add(machine.process());
        }
        return migrated.contains(machine.process());
    }

    private LogSlot lastSlotOf(Machine machine) {
        DurableState log = logs.stored(machine);
        return log.entries().isEmpty()
                ? log.snapshot().slot()
                : Collections.max(List.of(log.snapshot().slot(), log.entries().lastKey()));
    }

    private ClusterMetadata storedMetadata(Machine machine) {
        DurableState log = logs.stored(machine);
        try {
            ClusterMetadata state = StoredMetadata.decode(log.snapshot().state().toArray());
            for (Entry entry : log.entries().tailMap(log.snapshot().slot().next()).values()) {
                if (entry instanceof Entry.Command command) {
                    state =
                            StoredMetadata.apply(
                                            state,
                                            MetadataCodec.decodeCommand(command.bytes().toArray()))
                                    .state();
                }
            }
            return state;
        } catch (MalformedException malformed) {
            throw new AssertionError(malformed);
        }
    }

    private ClusterMetadata metadata() {
        return cluster.metadataChecker().latestMetadata();
    }

    private void require(boolean holds, String failure) {
        if (!holds) {
            failures.add(failure);
        }
    }
}
