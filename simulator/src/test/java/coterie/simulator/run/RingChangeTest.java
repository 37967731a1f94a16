package coterie.simulator.run;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.Command;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import coterie.ring.property.Property;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.MembershipChurn;
import coterie.simulator.cluster.PlantedFault;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.StrongClients;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Injects one specific failure at a time into a ring change, under a steady load. */
@Tag("ring-changes")
class RingChangeTest {

    private static final int SEEDS = Property.share(2);
    private static final long A_MINUTE_MILLIS = 60_000;

    /** The point of a ring change at which the failure is injected. */
    enum Phase {
        BEGIN(Step.BEGIN),
        SWITCH(Step.SWITCH),
        END(null);

        private final @Nullable Step step;

        Phase(@Nullable Step step) {
            this.step = step;
        }
    }

    private static void simulate(
            Consumer<RingChangeScript> scriptSetup, Consumer<Simulation.Result> check) {
        simulate(0, scriptSetup, check);
    }

    private static void simulate(
            int maxDriftPpm,
            Consumer<RingChangeScript> scriptSetup,
            Consumer<Simulation.Result> check) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            Scenario scenario = Scenario.forScript(seed, 4, maxDriftPpm, PlantedFault.NONE);

            Simulation.Result result = Simulation.run(scenario, (_, _, _) -> {}, scriptSetup);

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            check.accept(result);
        }
    }

    private static Consumer<Simulation.Result> hasMembers(String... names) {
        List<NodeId> members = Arrays.stream(names).map(NodeId::new).toList();
        return result ->
                assertThat(result.membership().ring().members().stream().map(Member::id))
                        .as("seed %d", result.scenario().seed())
                        .containsExactlyInAnyOrderElementsOf(members);
    }

    static Stream<String> changes() {
        return Stream.of("join", "leave", "remove", "replace", "replace dead");
    }

    private static void requestChange(RingChangeScript script, String changeKind) {
        switch (changeKind) {
            case "join" -> script.join("m1");
            case "leave" -> script.leave("n2");
            case "remove" -> script.killAndRemove("n2");
            case "replace" -> script.replace("n2", "m1", false);
            default -> script.replace("n2", "m1", true);
        }
    }

    private static Consumer<Simulation.Result> hasMembersAfter(String changeKind) {
        return switch (changeKind) {
            case "join" -> hasMembers("n1", "n2", "n3", "n4", "m1");
            case "leave", "remove" -> hasMembers("n1", "n3", "n4");
            default -> hasMembers("n1", "m1", "n3", "n4");
        };
    }

    @Tag("ci")
    @ParameterizedTest
    @MethodSource("changes")
    void changeCompletesUnderLoad(String changeKind) {
        simulate(script -> requestChange(script, changeKind), hasMembersAfter(changeKind));
    }

    @Tag("ci")
    @ParameterizedTest
    @MethodSource("changes")
    void changeCompletesWhenVotersRestartAtEachStep(String changeKind) {
        simulate(
                script -> {
                    script.atEachEpoch(_ -> {
                        Machine leader = script.leader();
                        script.crashAndRestart(leader, 0, 300);
                        script.crashAndRestart(script.anyMemberExcept(leader), 400, 300);
                    });
                    requestChange(script, changeKind);
                },
                hasMembersAfter(changeKind));
    }

    @Tag("ci")
    @ParameterizedTest
    @MethodSource("changes")
    void changeCompletesWhenAMemberRegistersANewDiskAtEachStep(String changeKind) {
        simulate(
                script -> {
                    Set<Step> startedSteps = EnumSet.noneOf(Step.class);
                    // Three replicas could not tolerate both a dead member and a lost disk.
                    script.propose("n1", new Command.SetStrongCopies(5));
                    script.after(1_000, script.cluster()::enableStrongKeys);
                    new StrongClients(script.cluster(), new SplittableRandom(1)).start();
                    script.atEachEpoch(membership -> {
                        PendingRingChange change = membership.pendingChange();
                        if (change != null && startedSteps.add(change.step())) {
                            script.registerDisk("n3", startedSteps.size());
                        }
                    });
                    script.after(3_000, () -> requestChange(script, changeKind));
                },
                result -> {
                    hasMembersAfter(changeKind).accept(result);
                    int waiting = Set.of("join", "replace").contains(changeKind) ? 1 : 0;
                    assertThat(result.membership().epoch())
                            .as(
                                    "3 epochs for the change, 2 for new disks, 2 to register the real disk,"
                                            + " 1 for a newcomer's wait")
                            .isEqualTo(new Epoch(8 + waiting));
                });
    }

    @Tag("ci")
    @ParameterizedTest
    @MethodSource("changes")
    void changeCompletesWhenLeaderIsPausedForAMinute(String changeKind) {
        simulate(
                script -> {
                    script.atStep(Step.BEGIN, () -> script.pause(script.leader(), A_MINUTE_MILLIS));
                    requestChange(script, changeKind);
                    script.after(A_MINUTE_MILLIS, () -> {});
                },
                hasMembersAfter(changeKind));
    }

    @Tag("ci")
    @ParameterizedTest
    @MethodSource("changes")
    void changeCompletesWhenAnIsolatedNodeReturnsTwoEpochsBehind(String changeKind) {
        simulate(
                script -> {
                    script.atStep(
                            Step.BEGIN,
                            () ->
                                    script.isolate(
                                            List.of(script.machine("n3")), A_MINUTE_MILLIS / 4));
                    requestChange(script, changeKind);
                },
                hasMembersAfter(changeKind));
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(Phase.class)
    void joinCompletesWhenJoiningNodeCrashes(Phase phase) {
        simulate(
                script -> {
                    Machine joining = script.join("m1");
                    script.atStep(phase.step, () -> script.crashAndRestart(joining, 100, 2_000));
                },
                hasMembers("n1", "n2", "n3", "n4", "m1"));
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(Phase.class)
    void joinCompletesWhenTransferSourceCrashes(Phase phase) {
        simulate(
                script -> {
                    script.join("m1");
                    script.atStep(
                            phase.step,
                            () -> script.crashAndRestart(script.anyMemberExcept(), 50, 3_000));
                },
                hasMembers("n1", "n2", "n3", "n4", "m1"));
    }

    @Test
    @Tag("ci")
    void onlyOneOfTwoConcurrentChangesIsAccepted() {
        List<ProposalResult> results = new ArrayList<>();
        simulate(
                script -> {
                    RingChange firstChange = new RingChange.Leave(new NodeId("n1"), true);
                    RingChange secondChange = new RingChange.Leave(new NodeId("n2"), true);
                    script.propose("n3", firstChange);
                    script.propose("n4", secondChange);
                    script.after(9_000, () -> results.addAll(script.proposalResults()));
                },
                result -> {
                    assertThat(result.membership().ring().members()).hasSize(3);
                    assertThat(results).hasSize(2);
                    assertThat(results)
                            .hasAtLeastOneElementOfType(ProposalResult.Committed.class)
                            .hasAtLeastOneElementOfType(ProposalResult.Rejected.class);
                    results.clear();
                });
    }

    @Test
    void removedNodeThatReturnsWithItsDataIsRejected() {
        List<Machine> returnedMachines = new ArrayList<>();
        simulate(
                script -> {
                    script.killAndRemove("n2");
                    script.atStep(null, () -> script.after(500, script.machine("n2")::reactivate));
                    returnedMachines.add(script.machine("n2"));
                },
                hasMembers("n1", "n3", "n4"));
        assertThat(returnedMachines).allMatch(Machine::isRetired);
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(Phase.class)
    void joinCompletesWhenLeaderAndTransferSourceAreIsolated(Phase phase) {
        simulate(
                script -> {
                    script.atStep(
                            phase.step,
                            () -> {
                                Machine leader = script.leader();
                                script.isolate(
                                        List.of(leader, script.anyMemberExcept(leader)), 8_000);
                            });
                    script.join("m1");
                },
                hasMembers("n1", "n2", "n3", "n4", "m1"));
    }

    @Tag("ci")
    @ParameterizedTest
    @MethodSource("changes")
    void changeCompletesWithClockDriftWhileALeaseHolderIsIsolated(String changeKind) {
        simulate(
                MembershipChurn.MAX_DRIFT_PPM,
                script -> {
                    script.atEachEpoch(_ ->
                            script.isolate(
                                    List.of(script.anyMemberExcept(script.leader())), 4_000));
                    requestChange(script, changeKind);
                },
                hasMembersAfter(changeKind));
    }
}
