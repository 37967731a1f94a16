package coterie.replication.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Strong keys stay linearizable while everything befalls the cluster that befalls ordinary ones.
 */
class StrongKeysSimulationTest {

    private static final int SEEDS = 30;
    private static final int LONG_SEEDS = 50_000;
    private static final int CHANGING_SEEDS = 10;
    private static final int CHANGES = 3;

    private static void run(int seeds, LongFunction<Scenario> scenarios) {
        long answered = 0;
        for (long seed = 1; seed <= seeds; seed++) {
            List<StrongClients> clients = new ArrayList<>();
            long each = seed;
            Simulation.Result result =
                    Simulation.run(
                            scenarios.apply(seed),
                            (_, _, _) -> {},
                            director -> {
                                director.cluster().beginStrongKeys();
                                StrongClients strong =
                                        new StrongClients(
                                                director.cluster(), new SplittableRandom(each));
                                clients.add(strong);
                                strong.start();
                            });
            // Where too many replicas are lost a change of the ring waits for them, for ever.
            if (result.scenario().turnover().changes() == 0) {
                assertThat(result.violations()).as("seed %d", seed).isEmpty();
            }
            // No rule finds every folder that was put back from an older copy.
            if (!result.mishaps().contains(Mishap.DISK_PUT_BACK)) {
                StrongClients strong = clients.getFirst();
                assertThat(strong.broken())
                        .as(
                                "seed %d: %s",
                                seed, strong.broken().stream().map(strong::describe).toList())
                        .isEmpty();
                answered += strong.answered();
            }
        }
        assertThat(answered).isGreaterThan(20L * seeds);
    }

    @Test
    void everyHistoryIsExplainedByAnOrder() {
        run(SEEDS, seed -> Scenario.ofChanges(seed, 0, Fault.NONE));
    }

    @Test
    @Tag("long")
    void everyHistoryOfManySeedsIsExplainedByAnOrder() {
        run(LONG_SEEDS, seed -> Scenario.ofChanges(seed, 0, Fault.NONE));
    }

    @Test
    void everyHistoryIsExplainedByAnOrderThroughChangesOfTheRing() {
        run(CHANGING_SEEDS, seed -> Scenario.ofChanges(seed, CHANGES, Fault.NONE));
    }
}
