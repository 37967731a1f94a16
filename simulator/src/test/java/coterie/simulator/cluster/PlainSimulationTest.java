package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.ring.golden.ExposingSeed;
import coterie.simulator.cluster.PlainClient.Fault;
import coterie.simulator.cluster.PlainOracle.Check;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests without a context, under any settings, faults and actions of the operator. */
class PlainSimulationTest {
    private static final Seeds FIRST_SEEDS = new Seeds(1, 4);

    /** On average, for each kind of check. */
    private static final int MIN_CHECKS_PER_SEED = 10;

    private static final String REPLAY =
            "mvn test -Plong -pl simulator -am -Dtest='PlainSimulationTest#*ManySeeds' -Dseeds=";

    /** {@code -Dactions=REGEX} skips the seeds that draw no such action. */
    private static boolean isSelected(long seed) {
        String pattern = System.getProperty("actions");
        return pattern == null
                || PlainDraw.of(seed).actions().stream()
                        .anyMatch(action -> action.name().matches(pattern));
    }

    private static void run(Seeds seeds) {
        List<String> failed = new ArrayList<>();
        Map<Check, Integer> counts = new EnumMap<>(Check.class);
        Map<Excuse, IntSummaryStatistics> excuses = new EnumMap<>(Excuse.class);
        for (long seed : seeds) {
            if (!isSelected(seed)) {
                continue;
            }
            PlainWorkload workload = new PlainWorkload(seed, Fault.NONE);
            Optional<String> problem = workload.run();
            if (seeds.count() == 1) {
                System.out.println(workload.describe());
            }
            if (problem.isPresent()) {
                System.out.println("seed " + seed + ": " + problem.get());
                failed.add("seed " + seed);
            }
            workload.checkCounts()
                    .forEach((check, count) -> counts.merge(check, count, Integer::sum));
            for (Excuse excuse : Excuse.values()) {
                if (workload.count(excuse) > 0) {
                    excuses.computeIfAbsent(excuse, _ -> new IntSummaryStatistics())
                            .accept(workload.count(excuse));
                }
            }
        }
        if (!seeds.isStandard()) {
            System.out.println("checks without an exception: " + counts);
            excuses.forEach((excuse, uses) ->
                    System.out.printf(
                            "%s excused %s keys or ranges in %s seeds%n",
                            excuse, uses.getSum(), uses.getCount()));
        }
        assertThat(failed).as("replay with %sSEED", REPLAY).isEmpty();
        if (seeds.isStandard()) {
            excuses.forEach((excuse, uses) ->
                    assertThat(uses.getCount())
                            .as("seeds that needed the excuse %s", excuse)
                            .isLessThanOrEqualTo(excuse.maxSeedsOf(seeds.count())));
            for (Check check : Check.values()) {
                if (check.isRare() && seeds.equals(FIRST_SEEDS)) {
                    continue;
                }
                assertThat((long) counts.getOrDefault(check, 0))
                        .as("%s in %s", check, counts)
                        .isGreaterThan((check.isRare() ? 1 : MIN_CHECKS_PER_SEED) * seeds.count());
            }
        }
    }

    @Test
    void plainRequestsActOnOneMap() {
        run(FIRST_SEEDS);
    }

    @Test
    @Tag("ci")
    void plainRequestsActOnOneMapForMoreSeeds() {
        run(FIRST_SEEDS.nextRangeEndingAt(40));
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void plainRequestsActOnOneMapForManySeeds() {
        run(Seeds.fromPropertyOrFirst(1_000));
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedFaultIsDetected(Fault fault) {
        // Only a fifth of the seeds drop the bucket, so the search skips the others.
        boolean needsDrop = fault == Fault.DROP_FORGETS_EARLIER_N;
        ExposingSeed.find(
                "plain." + fault,
                needsDrop ? 2_000 : 400,
                seed ->
                        (!needsDrop
                                        || PlainDraw.of(seed)
                                                .actions()
                                                .contains(PlainOperator.Action.DROP))
                                && new PlainWorkload(seed, fault).run().isPresent(),
                seed -> assertThat(new PlainWorkload(seed, Fault.NONE).run()).isEmpty());
    }
}
