package coterie.simulator.consensus;

import coterie.consensus.Entry;
import coterie.consensus.ProposalId;
import coterie.consensus.member.LogEvent;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * One run of the consensus simulation: a period of failures, a period without them, and the final
 * checks.
 */
final class ConsensusSimulation {

    private static final long RECOVERY_NANOS = 7_000 * ConsensusScenario.MILLIS;
    private static final long POLL_NANOS = 4_000 * ConsensusScenario.MILLIS;

    /** A lagging learner asks random peers at random times, so no short limit suits every seed. */
    private static final long FINAL_PROPOSAL_TIMEOUT_NANOS = 120_000 * ConsensusScenario.MILLIS;

    private ConsensusSimulation() {}

    /**
     * The outcome of a run.
     *
     * @param hash its fingerprint
     * @param slots how many entries were chosen
     */
    record Result(
            List<String> violations,
            Set<ConsensusRule> violatedRules,
            Set<LogEvent> events,
            long hash,
            long slots) {}

    static Result run(ConsensusScenario scenario) {
        SplittableRandom random = new SplittableRandom(scenario.seed());
        VirtualTime time = new VirtualTime();
        ConsensusChecker checker = new ConsensusChecker(time::nanos);
        ConsensusCluster cluster =
                new ConsensusCluster(
                        scenario.protocol(),
                        time,
                        scenario.initialMembers(),
                        scenario.joiners(),
                        ConsensusScenario.SETTINGS,
                        scenario.fault(),
                        random,
                        checker);
        ConsensusNemesis nemesis = new ConsensusNemesis(scenario, cluster, checker, random.split());

        cluster.configureNetwork(scenario.lossRate(), 100_000, scenario.maxDelayNanos());
        nemesis.begin();
        time.advanceNanos(scenario.failurePhaseNanos());

        cluster.configureNetwork(0, 500_000, 5 * ConsensusScenario.MILLIS);
        cluster.partition(Set.of());
        cluster.hosts().forEach(ConsensusHost::start);
        time.advanceNanos(RECOVERY_NANOS);
        List<ProposalId> finalProposals = new ArrayList<>();
        for (ConsensusHost host : cluster.hosts()) {
            Entry.Command command = nemesis.propose(host, FINAL_PROPOSAL_TIMEOUT_NANOS);
            if (command != null) {
                finalProposals.add(command.id());
            }
        }
        long deadline = time.nanos() + FINAL_PROPOSAL_TIMEOUT_NANOS;
        do {
            time.advanceNanos(POLL_NANOS);
        } while (time.nanos() < deadline
                && !(checker.haveEnded(finalProposals) && hasConverged(cluster)));
        checker.checkFinalState(cluster.hosts(), finalProposals);
        long slots =
                cluster.hosts().stream()
                        .map(ConsensusHost::node)
                        .mapToLong(node -> node == null ? 0 : node.nextSlot().number() - 1)
                        .max()
                        .orElse(0);
        return new Result(
                checker.violations(),
                checker.violatedRules(),
                checker.events(),
                checker.hash(),
                slots);
    }

    private static boolean hasConverged(ConsensusCluster cluster) {
        return cluster.hosts().stream()
                        .map(host -> host.stateMachine().appliedCommands())
                        .distinct()
                        .count()
                == 1;
    }
}
