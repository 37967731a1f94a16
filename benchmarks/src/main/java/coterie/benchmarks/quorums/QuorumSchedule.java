package coterie.benchmarks.quorums;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;

/**
 * Orders the iterations of a fork. All scenarios with the same N share one cluster. Every round
 * visits the scenarios, and the settings within each, in a new random order, so that a drift in the
 * machine's speed favours none.
 *
 * @param warmUpIterations the number of unmeasured iterations at the start of a fork
 */
record QuorumSchedule(
        List<Scenario> scenarios, List<QuorumSetting> settings, int rounds, int warmUpIterations) {

    record Step(QuorumCase quorumCase, boolean isMeasured) {}

    List<Step> steps(int fork) {
        Random random = new Random(fork);
        List<Step> steps = new ArrayList<>();
        for (int n : settings.stream().map(QuorumSetting::n).distinct().toList()) {
            if (steps.isEmpty()) {
                addWarmUp(steps, n, random);
            }
            addRounds(steps, scenario -> throughputCases(scenario, n), rounds, random);
            // At N = 3, three settings contribute latency samples to each R and W. At N = 5,
            // usually only one does, so it gets twice the rounds.
            addRounds(
                    steps,
                    scenario -> pacedCases(scenario, n),
                    n == 3 ? rounds : 2 * rounds,
                    random);
        }
        return steps;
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

    private void addWarmUp(List<Step> steps, int n, Random random) {
        List<QuorumCase> cases = new ArrayList<>();
        for (Scenario scenario : scenarios) {
            cases.addAll(throughputCases(scenario, n));
            // The paced cases leave CPU time to the JIT compiler.
            cases.addAll(pacedCases(scenario, n));
        }
        Collections.shuffle(cases, random);
        for (int i = 0; i < warmUpIterations; i++) {
            steps.add(new Step(cases.get(i % cases.size()), false));
        }
    }

    private void addRounds(
            List<Step> steps,
            Function<Scenario, List<QuorumCase>> casesOf,
            int count,
            Random random) {
        for (int round = 0; round < count; round++) {
            for (Scenario scenario : shuffled(scenarios, random)) {
                List<QuorumCase> cases = casesOf.apply(scenario);
                steps.add(settlingStep(cases.getFirst()));
                steps.add(settlingStep(cases.getLast()));
                shuffled(cases, random).forEach(next -> steps.add(new Step(next, true)));
            }
        }
    }

    /**
     * Nodes rank their peers by recent latency. Requests to all replicas replace what they learned
     * in the previous scenario.
     */
    private static Step settlingStep(QuorumCase next) {
        int n = next.setting().n();
        return new Step(
                new QuorumCase(next.scenario(), new QuorumSetting(n, n, n), next.workload()),
                false);
    }

    private static <T> List<T> shuffled(List<T> items, Random random) {
        List<T> order = new ArrayList<>(items);
        Collections.shuffle(order, random);
        return order;
    }
}
