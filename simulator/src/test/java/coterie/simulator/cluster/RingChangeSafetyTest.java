package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Command;
import coterie.cluster.status.Lag;
import coterie.cluster.testkit.Seeds;
import coterie.node.safety.ClusterSafety;
import coterie.node.safety.Finding;
import coterie.node.safety.Verdict;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares every member's verdict with the disks, in each step of each kind of ring change. */
class RingChangeSafetyTest {

    private static final long POLL_MILLIS = 100;
    private static final long TIMEOUT_NANOS = 180_000 * Scenario.MILLIS;
    private static final int KEYS = 16;
    private static final Member NEW_MEMBER = Member.of(new NodeId("m1"));

    enum Change {
        JOIN,
        LEAVE,
        REMOVE,
        REPLACE,
        REPLACE_DEAD,
        RESHAPE,
        LEAVE_TWO,
        REMOVE_TWO,
        RESHAPE_TWO,
        LEAVE_REGION,
        REMOVE_REGION
    }

    enum Course {
        COMPLETED,
        CANCELLED_WHILE_COPYING,
        CANCELLED_AFTER_SWITCH,
        /** A member is down while the copying starts, and misses writes. */
        INTERRUPTED,
        /** The change continues without a member that is down, if it can spare one. */
        CONTINUED_WITHOUT
    }

    private final Set<Epoch> checkedEpochs = new TreeSet<>();
    private SafetyCheck check;
    private SplittableRandom random;
    private RingChange change;
    private StrongLossOperator operator;
    private int writeCount;
    private boolean hasSkipped;
    private boolean hasSwitchedBack;

    @Test
    void aRemovalIsNotSafeUntilTheReplicasAreRebuilt() {
        run(1, Change.REMOVE, Course.COMPLETED);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("ci")
    void aCompletedChangeIsSafeOnlyWithAllReplicas(Change kind) {
        run(2, kind, Course.COMPLETED);
    }

    @ParameterizedTest
    @EnumSource(names = {"JOIN", "LEAVE", "REPLACE_DEAD"})
    @Tag("ci")
    void aCancelledChangeIsSafeOnlyWithAllReplicas(Change kind) {
        run(3, kind, Course.CANCELLED_WHILE_COPYING);
        run(4, kind, Course.CANCELLED_AFTER_SWITCH);

        assertThat(hasSwitchedBack).isTrue();
    }

    @Test
    @Tag("ci")
    void aChangeWithoutAMemberIsSafeOnlyWithAllReplicas() {
        run(1, Change.REPLACE_DEAD, Course.CONTINUED_WITHOUT);

        assertThat(hasSkipped).isTrue();
    }

    /** Consecutive seeds go through all pairs of a change and a course. */
    @Test
    @Tag("long")
    @Tag("ring-changes")
    void everyCourseOfEveryChangeIsSafeOnlyWithAllReplicas() {
        Change[] kinds = Change.values();
        Course[] courses = Course.values();
        for (long seed : Seeds.fromPropertyOrFirst((long) kinds.length * courses.length)) {
            Change kind = kinds[(int) (seed % kinds.length)];
            Course course = courses[(int) (seed / kinds.length % courses.length)];
            try {
                run(seed, kind, course);
            } catch (AssertionError e) {
                throw new AssertionError(
                        "-Dseeds=" + seed + ", " + kind + " " + course + ": " + e.getMessage(), e);
            }
        }
    }

    private void run(long seed, Change kind, Course course) {
        start(seed, kind, course);
        Epoch before = membership().epoch();
        check.interceptor.dropFilter =
                (_, message) -> message instanceof RepairRequest.FetchRecords;
        begin(kind);
        // At first without writes, whose hints would hide a wrong verdict.
        checkForAWhile();
        writeAndCheck();
        requireVerdictWhileCopying();
        switch (course) {
            case COMPLETED -> {}
            case CANCELLED_WHILE_COPYING -> propose(new Command.Cancel());
            case CANCELLED_AFTER_SWITCH -> {
                check.interceptor.dropFilter = (_, _) -> false;
                checkUntil(() -> !isCopying());
                propose(new Command.Cancel());
            }
            case INTERRUPTED -> interrupt();
            case CONTINUED_WITHOUT -> continueWithoutAMember();
        }
        check.interceptor.dropFilter = (_, _) -> false;
        checkUntil(() -> membership().pendingChange() == null);
        writeAndCheck();
        // After a cancellation, the members that were taken for dead are needed again.
        membership().states().keySet().stream()
                .map(check.cluster::machine)
                .forEach(Machine::reactivate);
        checkUntil(() -> membership().pendingDrops().isEmpty());
        check.awaitSafe();

        assertThat(operator.violations()).isEmpty();
        assertThat(checkedEpochs)
                .as("the checked epochs")
                .hasSize((int) (membership().epoch().value() - before.value()) + 1);
    }

    private void start(long seed, Change kind, Course course) {
        random = new SplittableRandom(seed);
        Scenario scenario = Scenario.forScript(seed, 0, 0, PlantedFault.NONE);
        boolean hasRegions = kind == Change.LEAVE_REGION || kind == Change.REMOVE_REGION;
        // Some seeds have five replicas of strong keys, and up to two members depart.
        int members = course == Course.CONTINUED_WITHOUT ? 10 : random.nextInt(7, 9);
        check =
                hasRegions
                        ? new SafetyCheck(2, true)
                        : new SafetyCheck(scenario.withSize(members, 1), 1, true);
        operator = new StrongLossOperator(check.cluster, () -> {});
        for (int i = 0; i < KEYS; i++) {
            write();
        }
        check.advanceMillis(Lag.IN_FLIGHT_MILLIS + 1);
        check.awaitSafe();
        checkedEpochs.clear();
        checkedEpochs.add(membership().epoch());
    }

    private void begin(Change kind) {
        // A majority of the voters must survive, so only the first of these may be one.
        List<NodeId> voters = check.cluster.metadataChecker().voters().nodes();
        List<NodeId> shuffled = new ArrayList<>(check.home.stream().map(Machine::id).toList());
        Collections.shuffle(shuffled, random);
        NodeId first = shuffled.removeFirst();
        shuffled.removeAll(voters);
        List<NodeId> east = check.east.stream().map(Machine::id).toList();
        List<NodeId> two = east.isEmpty() ? List.of(first, shuffled.getFirst()) : List.of();
        Function<NodeId, RingChange> leave = id -> new RingChange.Leave(id, false);
        Function<NodeId, RingChange> remove = id -> new RingChange.Remove(id, false);
        Function<NodeId, RingChange> reshape =
                id -> new RingChange.Reshape(membership().member(id).withWeight(0));
        change =
                switch (kind) {
                    case JOIN -> new RingChange.Join(NEW_MEMBER);
                    case LEAVE -> leave.apply(first);
                    case REMOVE -> remove.apply(first);
                    case REPLACE -> new RingChange.Replace(first, NEW_MEMBER, false);
                    case REPLACE_DEAD -> new RingChange.Replace(first, NEW_MEMBER, true);
                    case RESHAPE -> reshape.apply(first);
                    case LEAVE_TWO -> forAll(two, leave);
                    case REMOVE_TWO -> forAll(two, remove);
                    case RESHAPE_TWO -> forAll(two, reshape);
                    case LEAVE_REGION -> forAll(east, leave);
                    case REMOVE_REGION -> forAll(east, remove);
                };
        if (change.treatsDepartingAsDead()) {
            change.departingMembers().forEach(id -> check.cluster.machine(id).declareDead());
        }
        boolean addsMember = change.subject().equals(NEW_MEMBER.id());
        Machine added =
                addsMember ? check.cluster.addMachine(NEW_MEMBER.id(), 2, random.split()) : null;
        if (added != null) {
            added.retire();
        }
        Command begin =
                new Command.Begin(
                        change, addsMember ? SimulatedCluster.address(NEW_MEMBER.id()) : null);
        propose(begin);
        checkUntil(() -> membership().pendingChange() != null);
        if (added != null) {
            added.reactivate();
        }
    }

    private static RingChange forAll(List<NodeId> members, Function<NodeId, RingChange> part) {
        return RingChange.of(members.stream().map(part).toList());
    }

    /** A graceful change keeps all replicas, so it is safe however long the copying takes. */
    private void requireVerdictWhileCopying() {
        if (!change.treatsDepartingAsDead()) {
            checkUntil(() -> check.check().findings().stream().allMatch(this::isLagOfNewMember));
        } else if (isCopying()) {
            ClusterSafety safety = check.check();
            assertThat(safety.verdict()).isNotEqualTo(Verdict.SAFE);
            assertThat(safety.findings())
                    .filteredOn(Finding.Rebuilding.class::isInstance)
                    .map(finding -> ((Finding.Rebuilding) finding).member())
                    .containsExactlyInAnyOrderElementsOf(change.departingMembers());
        }
    }

    /** A node that starts cannot confirm the replicas of strong keys until the ring has settled. */
    private boolean isLagOfNewMember(Finding finding) {
        return change.subject().equals(NEW_MEMBER.id())
                && finding instanceof Finding.Lagging lagging
                && lagging.kind() == Lag.Kind.STRONG;
    }

    private void interrupt() {
        Machine machine = anyRunningMachine();
        machine.crash();
        check.interceptor.dropFilter = (_, _) -> false;
        writeAndCheck();
        machine.start();
    }

    private void continueWithoutAMember() {
        if (!isCopying()) {
            return;
        }
        List<NodeId> optional = new ArrayList<>(membership().states().keySet());
        optional.removeAll(membership().membersNeededByChange(3));
        optional.removeAll(check.cluster.metadataChecker().voters().nodes());
        if (!optional.isEmpty()) {
            NodeId member = optional.get(random.nextInt(optional.size()));
            check.cluster.machine(member).crash();
            propose(new Command.ContinueWithout(change, Set.of(member)));
            checkUntil(() -> membership().missedChanges().skipped().contains(member));
            hasSkipped = true;
            writeAndCheck();
        }
    }

    /** Does not wait for the result, so that no step passes unchecked. */
    private void propose(Command command) {
        TwoRegions.node(anyRunningMachine()).propose(command, TIMEOUT_NANOS, _ -> {});
    }

    private void write() {
        check.sendOrdinary(anyRunningMachine(), "o" + writeCount);
        check.sendStrong(anyRunningMachine(), "s" + writeCount++);
    }

    private void writeAndCheck() {
        for (int i = 0; i < KEYS / 4; i++) {
            write();
        }
        checkForAWhile();
    }

    /** Continues until earlier writes no longer count as in flight. */
    private void checkForAWhile() {
        long endNanos =
                check.cluster.scheduler().now() + 2 * Lag.IN_FLIGHT_MILLIS * Scenario.MILLIS;
        checkUntil(() -> check.cluster.scheduler().now() > endNanos);
    }

    private void checkUntil(BooleanSupplier condition) {
        long deadline = check.cluster.scheduler().now() + TIMEOUT_NANOS;
        do {
            Epoch epoch = membership().epoch();
            for (long millis = 0;
                    millis < POLL_MILLIS && epoch.equals(membership().epoch());
                    millis++) {
                check.advanceMillis(1);
            }
            checkedEpochs.add(membership().epoch());
            PendingRingChange pending = membership().pendingChange();
            hasSwitchedBack |= pending != null && pending.isCancelled();
            ClusterSafety safety = check.check();
            // Two dead members are a majority of some strong keys. The third replica has them all.
            operator.tick();
            assertThat(check.cluster.scheduler().now())
                    .as("%s in %s", safety.findings(), membership().pendingChange())
                    .isLessThan(deadline);
        } while (!condition.getAsBoolean());
    }

    private boolean isCopying() {
        PendingRingChange pending = membership().pendingChange();
        return pending != null && pending.step() == Step.BEGIN;
    }

    private Machine anyRunningMachine() {
        List<SimulatedProcess> serving = check.cluster.servingProcesses();
        return check.cluster.machine(serving.get(random.nextInt(serving.size())).self());
    }

    private Membership membership() {
        return check.cluster.metadataChecker().latestMetadata().membership();
    }
}
