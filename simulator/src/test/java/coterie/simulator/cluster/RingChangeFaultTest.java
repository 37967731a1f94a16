package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each mistake in how the ring changes must be found, with the bad luck that it takes.
 *
 * <p>Chance hardly brings that about, so each has its plot. A node alone with an old ring is a
 * quorum of nobody but itself: two must be behind together, and answer within one lease. And a
 * newcomer's answers count for no strict read before it was compared with all others, whatever it
 * claims to have copied.
 */
@Tag("ci")
class RingChangeFaultTest {

    /** One of so many seeds must show the mistake. */
    private static final int SEEDS = 40;

    private static final int CLIENTS = 20;
    private static final long SETTLE_MILLIS = 4_000;
    private static final long DISK_FULL_MILLIS = 4_000;
    private static final long SLOW_DISK_MILLIS = 1_500;

    /**
     * A mistake, and the rule that it must be seen to break.
     *
     * @param clients how many work meanwhile; none where the plot says who asks for what
     * @param scriptSetup what happens
     */
    record FaultCase(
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

    static Stream<FaultCase> faultCases() {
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

    /** Some still read by the old ring when others go by the new one already. */
    private static void leaveWhileAllNodesRead(RingChangeScript script) {
        script.writeKeysToAllReplicas(script.machine("n3"), 3);
        script.atStep(Step.SWITCH, () -> readEverywhere(script));
        script.after(SETTLE_MILLIS, () -> script.leave("n2"));
    }

    /**
     * Two members do not hear that the ring changes, and are heard. As long as they have leases
     * they serve each other by the old ring, so the change must wait for them.
     */
    private static void joinWhileTwoMembersCannotReceive(RingChangeScript script) {
        script.atStep(Step.SWITCH, () -> script.blockIncoming(script.nonVoterAndFollower(), 4_000));
        script.join("m1", 4);
    }

    /**
     * Two members that hear nobody but each other know of the old ring alone, by which they are a
     * quorum. The others go on without them once their leases have run out.
     */
    private static void joinWithTwoMembersIsolated(RingChangeScript script) {
        script.atStep(Step.SWITCH, () -> script.isolate(script.nonVoterAndFollower(), 8_000));
        script.join("m1", 4);
    }

    /**
     * The same, but they have slept meanwhile: when they wake, a clock that stood still tells them
     * that they have their leases yet.
     */
    private static void joinWithTwoMembersSuspended(RingChangeScript script) {
        script.atStep(
                Step.SWITCH, () -> script.suspend(script.nonVoterAndFollower(), 20_000, 2_000));
        script.join("m1", 4);
    }

    /**
     * What the others are to hold when one leaves does not go on the disks of one of them for a
     * while, so it must not be read there. No newcomer: one that begins with empty disks is not
     * believed before it was compared with all others, whatever it claims.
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
     * One that is held for dead is but slow to save what was agreed on. As long as it has a lease
     * it writes by the old ring, and nobody will be compared with it: so nothing may be copied
     * before its lease has run out.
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

    /** Again and again while the nodes come to the step, before one that goes has handed over. */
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
        for (long seed = 1; seed <= SEEDS; seed++) {
            if (faultCase.run(seed, faultCase.fault()).violated(faultCase.rule())) {
                assertThat(faultCase.run(seed, PlantedFault.NONE).violations())
                        .as("seed %d without %s", seed, faultCase.fault())
                        .isEmpty();
                return;
            }
        }
        assertThat(false).as("%s within %d seeds", faultCase, SEEDS).isTrue();
    }
}
