package coterie.benchmarks.quorums;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;

/**
 * Orders the iterations of a fork. On each cluster, every round visits all settings in a new random
 * order, so that a drift in the machine's speed favours none.
 *
 * @param warmUpIterations the number of unmeasured iterations at the start of a fork
 */
record QuorumSchedule(
        List<Scenario> scenarios, List<QuorumSetting> settings, int rounds, int warmUpIterations) {

    /** The unmeasured iterations after a change of cluster or of load. */
    private static final int SETTLING_ITERATIONS = 2;

    record Step(QuorumCase quorumCase, boolean isMeasured) {}

    List<Step> steps(int fork) {
        Random random = new Random(fork);
        List<Scenario> order = new ArrayList<>(scenarios);
        Collections.rotate(order, fork);
        List<Step> steps = new ArrayList<>();
        for (Scenario scenario : order) {
            for (int n : settings.stream().map(QuorumSetting::n).distinct().toList()) {
                List<QuorumCase> throughputCases = new ArrayList<>();
                throughputCases.addAll(cases(scenario, n, QuorumWorkload.WRITE, QuorumSetting::w));
                throughputCases.addAll(cases(scenario, n, QuorumWorkload.READ, QuorumSetting::r));
                List<QuorumCase> pacedCases =
                        cases(scenario, n, QuorumWorkload.PACED, setting -> setting);
                if (steps.isEmpty()) {
                    List<QuorumCase> warmUpCases = new ArrayList<>(throughputCases);
                    // The paced cases leave CPU time to the JIT compiler.
                    warmUpCases.addAll(pacedCases);
                    Collections.shuffle(warmUpCases, random);
                    addUnmeasured(steps, warmUpCases, warmUpIterations);
                }
                addRounds(steps, throughputCases, rounds, random);
                // At N = 3, three settings contribute latency samples to each R and W. At N = 5,
                // usually only one does, so it gets twice the rounds.
                addRounds(steps, pacedCases, n == 3 ? rounds : 2 * rounds, random);
            }
        }
        return steps;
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

    private static void addRounds(
            List<Step> steps, List<QuorumCase> cases, int count, Random random) {
        addUnmeasured(steps, List.of(cases.getFirst(), cases.getLast()), SETTLING_ITERATIONS);
        List<QuorumCase> order = new ArrayList<>(cases);
        for (int round = 0; round < count; round++) {
            Collections.shuffle(order, random);
            order.forEach(quorumCase -> steps.add(new Step(quorumCase, true)));
        }
    }

    private static void addUnmeasured(List<Step> steps, List<QuorumCase> cases, int count) {
        for (int i = 0; i < count; i++) {
            steps.add(new Step(cases.get(i % cases.size()), false));
        }
    }
}
