package coterie.benchmarks.quorums;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Orders the iterations of a fork. All scenarios with the same N share one cluster. Every round
 * visits the scenarios, and the settings within each, in a new random order, so that a drift in the
 * machine's speed favours none.
 *
 * @param warmUpIterations the number of unmeasured iterations at the start of a fork
 */
record QuorumSchedule(
        List<Scenario> scenarios, List<QuorumSetting> settings, int rounds, int warmUpIterations) {

    /** One round's cases in one scenario, and the unmeasured ones that precede them. */
    record Visit(List<QuorumCase> settling, List<QuorumCase> measured) {}

    List<Integer> clusterSizes() {
        return settings.stream().map(QuorumSetting::n).distinct().toList();
    }

    /** Includes those of the unmeasured cases, which also need keys. */
    Stream<QuorumSetting> allSettings() {
        return Stream.concat(
                settings.stream(), clusterSizes().stream().map(n -> new QuorumSetting(n, n, n)));
    }

    List<Visit> visits(int n, Random random) {
        List<Visit> visits = new ArrayList<>();
        addRounds(visits, scenario -> throughputCases(scenario, n), rounds, random);
        // At N = 3, three settings contribute latency samples to each R and W. At N = 5,
        // usually only one does, so it gets twice the rounds.
        addRounds(
                visits, scenario -> pacedCases(scenario, n), n == 3 ? rounds : 2 * rounds, random);
        return visits;
    }

    /** Returns the cases that run the most code, and so reveal pending compilation. */
    List<QuorumCase> throughputCases(int n) {
        return scenarios.stream().flatMap(each -> throughputCases(each, n).stream()).toList();
    }

    private List<QuorumCase> throughputCases(Scenario scenario, int n) {
        List<QuorumCase> cases =
                new ArrayList<>(cases(scenario, n, QuorumWorkload.WRITE, QuorumSetting::w));
        cases.addAll(cases(scenario, n, QuorumWorkload.READ, QuorumSetting::r));
        return cases;
    }

    private List<QuorumCase> pacedCases(Scenario scenario, int n) {
        return cases(scenario, n, QuorumWorkload.PACED, setting -> setting);
    }

    /**
     * Returns one case for each distinct value of {@code distinctBy} among the settings with this
     * N.
     */
    private List<QuorumCase> cases(
            Scenario scenario,
            int n,
            QuorumWorkload workload,
            Function<QuorumSetting, Object> distinctBy) {
        Map<Object, QuorumCase> cases = new LinkedHashMap<>();
        for (QuorumSetting setting : settings) {
            if (setting.n() == n) {
                cases.putIfAbsent(
                        distinctBy.apply(setting), new QuorumCase(scenario, setting, workload));
            }
        }
        return List.copyOf(cases.values());
    }

    List<QuorumCase> warmUp(Random random) {
        int n = settings.getFirst().n();
        List<QuorumCase> cases = new ArrayList<>();
        for (Scenario scenario : scenarios) {
            cases.addAll(throughputCases(scenario, n));
            // The paced cases leave CPU time to the JIT compiler.
            cases.addAll(pacedCases(scenario, n));
        }
        Collections.shuffle(cases, random);
        return IntStream.range(0, warmUpIterations)
                .mapToObj(i -> cases.get(i % cases.size()))
                .toList();
    }

    private void addRounds(
            List<Visit> visits,
            Function<Scenario, List<QuorumCase>> casesOf,
            int count,
            Random random) {
        for (int round = 0; round < count; round++) {
            for (Scenario scenario : shuffled(scenarios, random)) {
                List<QuorumCase> cases = casesOf.apply(scenario);
                visits.add(
                        new Visit(
                                List.of(settling(cases.getFirst()), settling(cases.getLast())),
                                shuffled(cases, random)));
            }
        }
    }

    /**
     * Nodes rank their peers by recent latency. Requests to all replicas replace what they learned
     * in the previous scenario.
     */
    private static QuorumCase settling(QuorumCase next) {
        int n = next.setting().n();
        return new QuorumCase(next.scenario(), new QuorumSetting(n, n, n), next.workload());
    }

    private static <T> List<T> shuffled(List<T> items, Random random) {
        List<T> order = new ArrayList<>(items);
        Collections.shuffle(order, random);
        return order;
    }
}
