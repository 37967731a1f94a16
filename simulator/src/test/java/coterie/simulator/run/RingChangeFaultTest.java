package coterie.simulator.run;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import coterie.ring.golden.ExposingSeed;
import coterie.simulator.check.Rule;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.PlantedFault;
import coterie.simulator.cluster.Scenario;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the simulation detects every planted fault in ring changes.
 *
 * <p>Random failures rarely expose these faults, so each has a script. A single node with an
 * outdated ring cannot form a quorum: two nodes must be outdated together, and serve a request
 * before their leases expire. Also, strict reads ignore a new node's replies until it has completed
 * repair with all other replicas, even if it reports its transfers as complete.
 */
@Tag("ci")
public class RingChangeFaultTest {

    /** One of this many seeds must expose the fault. */
    private static final int SEEDS = 40;

    private static final int CLIENTS = 20;
    private static final long SETTLE_MILLIS = 4_000;
    private static final long DISK_FULL_MILLIS = 4_000;
    private static final long SLOW_DISK_MILLIS = 1_500;

    /**
     * A planted fault, and the rule that it must violate.
     *
     * @param clients the number of random clients; 0 if the script sends all requests
     * @param scriptSetup schedules the ring change and the failures
     */
    public record FaultCase(
            PlantedFault fault, Rule rule, int clients, Consumer<RingChangeScript> scriptSetup) {

        Simulation.Result run(long seed, PlantedFault plantedFault) {
            return Simulation.run(
                    Scenario.forScript(seed, clients, 0, plantedFault),
                    (_, _, _) -> {},
                    scriptSetup);
        }

        @Override
        public String toString() {
            return fault + " breaks " + rule;
        }
    }

    public static Stream<FaultCase> faultCases() {
        return Stream.of(
                new FaultCase(
                        PlantedFault.PASSES_THE_SILENT,
                        Rule.EPOCHS_MEET,
                        CLIENTS,
                        RingChangeFaultTest::joinWithOneMemberIsolated),
                new FaultCase(
                        PlantedFault.WRITES_TO_ONE_RING,
                        Rule.ACKNOWLEDGED_IS_DURABLE,
                        CLIENTS,
                        RingChangeFaultTest::leave),
                new FaultCase(
                        PlantedFault.DROPS_TOO_EARLY,
                        Rule.NO_STALE_READ,
                        0,
                        RingChangeFaultTest::leaveWhileAllNodesRead),
                new FaultCase(
                        PlantedFault.CLAIMS_EPOCH,
                        Rule.EPOCHS_MEET,
                        CLIENTS,
                        RingChangeFaultTest::joinWhileTwoMembersCannotReceive),
                new FaultCase(
                        PlantedFault.IGNORES_LEASE,
                        Rule.EPOCHS_MEET,
                        CLIENTS,
                        RingChangeFaultTest::joinWithTwoMembersIsolated),
                new FaultCase(
                        PlantedFault.SLEEPS_THROUGH_LEASE,
                        Rule.EPOCHS_MEET,
                        CLIENTS,
                        RingChangeFaultTest::joinWithTwoMembersSuspended),
                new FaultCase(
                        PlantedFault.CLAIMS_COPIES,
                        Rule.NO_STALE_READ,
                        0,
                        RingChangeFaultTest::leaveWhileOneDiskIsFull),
                new FaultCase(
                        PlantedFault.SKIPS_DRAIN,
                        Rule.NO_STALE_READ,
                        0,
                        RingChangeFaultTest::removeMemberThatIsStillRunning));
    }

    private static void joinWithOneMemberIsolated(RingChangeScript script) {
        script.atStep(
                Step.SWITCH,
                () -> script.isolate(List.of(script.anyMemberExcept(script.leader())), 8_000));
        script.join("m1", 4);
    }

    private static void leave(RingChangeScript script) {
        script.leave("n2");
    }

    /** Some nodes still read from the old ring while others already use the new one. */
    private static void leaveWhileAllNodesRead(RingChangeScript script) {
        script.writeKeysToAllReplicas(script.machine("n3"), 3);
        script.atStep(Step.SWITCH, () -> readEverywhere(script));
        script.after(SETTLE_MILLIS, () -> script.leave("n2"));
    }

    /**
     * Two members can send but not receive, so they miss the ring change. While their leases last,
     * they serve requests together under the old ring, so the change must wait for them.
     */
    private static void joinWhileTwoMembersCannotReceive(RingChangeScript script) {
        script.atStep(Step.SWITCH, () -> script.blockIncoming(script.nonVoterAndFollower(), 4_000));
        script.join("m1", 4);
    }

    /**
     * Two isolated members know only the old ring, in which they form a quorum. The others continue
     * without them once their leases have expired.
     */
    private static void joinWithTwoMembersIsolated(RingChangeScript script) {
        script.atStep(Step.SWITCH, () -> script.isolate(script.nonVoterAndFollower(), 8_000));
        script.join("m1", 4);
    }

    /**
     * Two members are isolated and suspended. If their clocks stop during the suspension, their
     * leases still seem valid when they resume.
     */
    private static void joinWithTwoMembersSuspended(RingChangeScript script) {
        script.atStep(
                Step.SWITCH, () -> script.suspend(script.nonVoterAndFollower(), 20_000, 2_000));
        script.join("m1", 4);
    }

    /**
     * A member with a full disk cannot store the records that it takes over, so reads must not move
     * to it yet. A join would not expose the fault, because a node that starts empty stays
     * unverified until it has completed repair with all other replicas.
     */
    private static void leaveWhileOneDiskIsFull(RingChangeScript script) {
        script.writeKeysToAllReplicas(script.machine("n3"), 3);
        script.atStep(
                Step.BEGIN,
                () -> {
                    Machine fullMachine =
                            script.anyMemberExcept(script.leader(), script.machine("n2"));
                    for (int shard = 0; shard < fullMachine.shardCount(); shard++) {
                        fullMachine.fillDisk(shard, true);
                    }
                    script.after(DISK_FULL_MILLIS, fullMachine::clearDiskFaults);
                });
        script.atStep(Step.SWITCH, () -> readEverywhere(script));
        script.after(SETTLE_MILLIS, () -> script.leave("n2"));
    }

    /**
     * A member is removed as dead, but is only slow to save the cluster metadata. While its lease
     * lasts, it writes under the old ring, and no node will ever repair from it. So no transfer may
     * start before that lease has expired.
     */
    private static void removeMemberThatIsStillRunning(RingChangeScript script) {
        Machine slowMachine = script.machine("n4");
        script.atStep(
                Step.BEGIN,
                () -> {
                    slowMachine.slowDownDisk(0, SLOW_DISK_MILLIS * Scenario.MILLIS);
                    script.after(
                            SLOW_DISK_MILLIS / 2,
                            () -> script.writeKeysToAllReplicas(slowMachine, 3));
                    script.after(SLOW_DISK_MILLIS, slowMachine::clearDiskFaults);
                });
        script.atStep(Step.SWITCH, () -> readEverywhere(script));
        script.after(
                SETTLE_MILLIS,
                () -> script.propose("n3", new RingChange.Remove(slowMachine.id(), true)));
    }

    /**
     * Reads repeatedly while the nodes adopt the step, before the leaving member has handed over
     * its records.
     */
    private static void readEverywhere(RingChangeScript script) {
        for (int millis = 2; millis <= 40; millis += 2) {
            script.after(
                    millis,
                    () ->
                            script.cluster()
                                    .machines()
                                    .forEach(machine -> script.readKeysFromOneReplica(machine, 3)));
        }
    }

    @ParameterizedTest
    @MethodSource("faultCases")
    void plantedFaultViolatesItsRule(FaultCase faultCase) {
        ExposingSeed.find(
                "ring-change." + faultCase.fault() + "." + faultCase.rule(),
                SEEDS,
                seed -> faultCase.run(seed, faultCase.fault()).violated(faultCase.rule()),
                seed -> assertThat(faultCase.run(seed, PlantedFault.NONE).violations()).isEmpty());
    }
}
