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
 * @param warmUp the number of unmeasured iterations at the start of a fork
 */
record QuorumSchedule(
        List<Scenario> scenarios, List<QuorumSetting> settings, int rounds, int warmUp) {

    /** The unmeasured iterations after a change of cluster or of load. */
    private static final int SETTLING = 2;

    record Step(QuorumCase subject, boolean isMeasured) {}

    List<Step> steps(int fork) {
        Random random = new Random(fork);
        List<Scenario> order = new ArrayList<>(scenarios);
        Collections.rotate(order, fork);
        List<Step> steps = new ArrayList<>();
        for (Scenario scenario : order) {
            for (int n : settings.stream().map(QuorumSetting::n).distinct().toList()) {
                List<QuorumCase> saturated = new ArrayList<>();
                saturated.addAll(cases(scenario, n, QuorumWorkload.WRITE, QuorumSetting::w));
                saturated.addAll(cases(scenario, n, QuorumWorkload.READ, QuorumSetting::r));
                List<QuorumCase> paced = cases(scenario, n, QuorumWorkload.PACED, one -> one);
                if (steps.isEmpty()) {
                    List<QuorumCase> mixed = new ArrayList<>(saturated);
                    // The paced cases leave CPU time to the JIT compiler.
                    mixed.addAll(paced);
                    Collections.shuffle(mixed, random);
                    addUnmeasured(steps, mixed, warmUp);
                }
                addRounds(steps, saturated, rounds, random);
                // At N = 3, three settings contribute latencies to each R and W. At N = 5, most
                // have one.
                addRounds(steps, paced, n == 3 ? rounds : 2 * rounds, random);
            }
        }
        return steps;
    }

    /** One case for each distinct value of what the workload depends on. */
    private List<QuorumCase> cases(
            Scenario scenario,
            int n,
            QuorumWorkload workload,
            Function<QuorumSetting, Object> dependsOn) {
        Map<Object, QuorumCase> cases = new LinkedHashMap<>();
        for (QuorumSetting setting : settings) {
            if (setting.n() == n) {
                cases.putIfAbsent(
                        dependsOn.apply(setting), new QuorumCase(scenario, setting, workload));
            }
        }
        return List.copyOf(cases.values());
    }

    private static void addRounds(
            List<Step> steps, List<QuorumCase> cases, int count, Random random) {
        addUnmeasured(steps, List.of(cases.getFirst(), cases.getLast()), SETTLING);
        List<QuorumCase> order = new ArrayList<>(cases);
        for (int round = 0; round < count; round++) {
            Collections.shuffle(order, random);
            order.forEach(one -> steps.add(new Step(one, true)));
        }
    }

    private static void addUnmeasured(List<Step> steps, List<QuorumCase> cases, int count) {
        for (int i = 0; i < count; i++) {
            steps.add(new Step(cases.get(i % cases.size()), false));
        }
    }
}
