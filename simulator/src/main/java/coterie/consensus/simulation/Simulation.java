package coterie.consensus.simulation;

import coterie.consensus.Entry;
import coterie.consensus.ProposalId;
import coterie.consensus.member.LogEvent;
import coterie.simulator.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * One run of the consensus simulation: a period of failures, a period without them, and the final
 * checks.
 */
final class Simulation {

    private static final long REST_NANOS = 7_000 * Scenario.MILLIS;
    private static final long LAST_NANOS = 4_000 * Scenario.MILLIS;

    private Simulation() {}

    /**
     * The outcome of a run.
     *
     * @param hash its fingerprint
     * @param slots how many entries were chosen
     */
    record Result(
            List<String> violations,
            Set<Rule> broken,
            Set<LogEvent> events,
            long hash,
            long slots) {}

    static Result run(Scenario scenario) {
        SplittableRandom random = new SplittableRandom(scenario.seed());
        VirtualTime time = new VirtualTime();
        Judge judge = new Judge(time::nanos);
        Cluster cluster =
                new Cluster(
                        scenario.protocol(),
                        time,
                        scenario.initialMembers(),
                        scenario.joiners(),
                        Scenario.SETTINGS,
                        scenario.fault(),
                        random,
                        judge);
        Nemesis nemesis = new Nemesis(scenario, cluster, judge, random.split());

        cluster.network(scenario.loss(), 100_000, scenario.slowestNanos());
        nemesis.begin();
        time.advance(scenario.troubleNanos());

        cluster.network(0, 500_000, 5 * Scenario.MILLIS);
        cluster.cutOff(Set.of());
        cluster.hosts().forEach(Host::start);
        time.advance(REST_NANOS);
        List<ProposalId> last = new ArrayList<>();
        for (Host host : cluster.hosts()) {
            Entry.Command command = nemesis.propose(host, LAST_NANOS);
            if (command != null) {
                last.add(command.id());
            }
        }
        time.advance(LAST_NANOS);
        judge.close(cluster.hosts(), last);
        long slots =
                cluster.hosts().stream()
                        .map(Host::node)
                        .mapToLong(node -> node == null ? 0 : node.next().number() - 1)
                        .max()
                        .orElse(0);
        return new Result(judge.violations(), judge.broken(), judge.events(), judge.hash(), slots);
    }
}
