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

    private static final long REST_NANOS = 7_000 * ConsensusScenario.MILLIS;
    private static final long LAST_NANOS = 4_000 * ConsensusScenario.MILLIS;

    private ConsensusSimulation() {}

    /**
     * The outcome of a run.
     *
     * @param hash its fingerprint
     * @param slots how many entries were chosen
     */
    record Result(
            List<String> violations,
            Set<ConsensusRule> broken,
            Set<LogEvent> events,
            long hash,
            long slots) {}

    static Result run(ConsensusScenario scenario) {
        SplittableRandom random = new SplittableRandom(scenario.seed());
        VirtualTime time = new VirtualTime();
        ConsensusChecker judge = new ConsensusChecker(time::nanos);
        ConsensusCluster cluster =
                new ConsensusCluster(
                        scenario.protocol(),
                        time,
                        scenario.initialMembers(),
                        scenario.joiners(),
                        ConsensusScenario.SETTINGS,
                        scenario.fault(),
                        random,
                        judge);
        ConsensusNemesis nemesis = new ConsensusNemesis(scenario, cluster, judge, random.split());

        cluster.network(scenario.loss(), 100_000, scenario.slowestNanos());
        nemesis.begin();
        time.advance(scenario.troubleNanos());

        cluster.network(0, 500_000, 5 * ConsensusScenario.MILLIS);
        cluster.cutOff(Set.of());
        cluster.hosts().forEach(ConsensusHost::start);
        time.advance(REST_NANOS);
        List<ProposalId> last = new ArrayList<>();
        for (ConsensusHost host : cluster.hosts()) {
            Entry.Command command = nemesis.propose(host, LAST_NANOS);
            if (command != null) {
                last.add(command.id());
            }
        }
        time.advance(LAST_NANOS);
        judge.close(cluster.hosts(), last);
        long slots =
                cluster.hosts().stream()
                        .map(ConsensusHost::node)
                        .mapToLong(node -> node == null ? 0 : node.next().number() - 1)
                        .max()
                        .orElse(0);
        return new Result(judge.violations(), judge.broken(), judge.events(), judge.hash(), slots);
    }
}
