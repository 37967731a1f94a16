package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.status.ReclaimKind;
import coterie.cluster.testkit.VersionPlan;
import coterie.ring.Key;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Under a constant load, every table and queue levels off, and does so again after an outage. */
@Tag("long")
@Tag("soak")
class SteadyStateTest implements Interceptor {

    private static final long MINUTE_MILLIS = 60_000;
    private static final long MIN_AGE_MILLIS = 20 * MINUTE_MILLIS;
    private static final long FEED_MILLIS = 10 * MINUTE_MILLIS;
    private static final long REPAIR_INTERVAL_MILLIS = 2 * MINUTE_MILLIS;
    private static final long ROUND_MILLIS = 5_000;

    /** Longer than every age limit, of which that of a counter's request ids is the longest. */
    private static final int PERIOD_MINUTES = 40;

    private static final int SAMPLE_MINUTES = 2;

    /**
     * What never stops growing is half as large again after the third period as after the second.
     */
    private static final double MAX_GROWTH = 1.25;

    /** Covers the few requests and pages that happen to be in flight at a sample. */
    private static final long MAX_NOISE = 100;

    private SimulatedCluster cluster;
    private ChurningLoad load;

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    private void start(int regions) {
        Scenario base = SickNodeCheck.scenario(1, 4, LatencyModel.STEADY, PlantedFault.NONE);
        RepairSettings repair = new RepairSettings(true, REPAIR_INTERVAL_MILLIS, MIN_AGE_MILLIS);
        Scenario scenario =
                base.with(MembershipChurn.fixedRing(VersionPlan.LATEST))
                        .with(new Scenario.RepairConfig(HintSettings.DEFAULT, 1 << 30, repair, 0))
                        .withRegions(regions);
        cluster = SickNodeCheck.startCluster(scenario, new SplittableRandom(1), this);
        BucketProperties followed = BucketProperties.DEFAULT.withFeed(FEED_MILLIS, 1);
        cluster.processes()
                .getFirst()
                .node()
                .changeBucket(
                        new Command.SetBucket(ChurningLoad.FEED_BUCKET, followed),
                        SteadyLoad.TIMEOUT_NANOS,
                        (_, _) -> {});
        cluster.scheduler().time().advanceMillis(30_000);
        load = new ChurningLoad(cluster);
    }

    /**
     * Returns the greatest size of each table and queue during that time. A size counts if it lasts
     * for a round, because a census may meet a checkpoint, which briefly holds many digests.
     */
    private Map<String, Long> run(int minutes) {
        Map<String, Long> peaks = new TreeMap<>();
        for (int minute = 0; minute < minutes; minute += SAMPLE_MINUTES) {
            runRounds(SAMPLE_MINUTES * MINUTE_MILLIS / ROUND_MILLIS - 1);
            Map<String, Long> earlier = SizeCensus.of(cluster);
            runRounds(1);
            Map<String, Long> now = SizeCensus.of(cluster);
            now.forEach((name, size) ->
                    peaks.merge(name, Math.min(size, earlier.getOrDefault(name, 0L)), Math::max));
        }
        assertThat(cluster.violations().toList()).isEmpty();
        return peaks;
    }

    private void runRounds(long count) {
        for (long round = 0; round < count; round++) {
            load.sendRound();
            cluster.scheduler().time().advanceMillis(ROUND_MILLIS);
        }
    }

    private static List<String> grown(Map<String, Long> before, Map<String, Long> after) {
        List<String> grown = new ArrayList<>();
        after.forEach((name, size) -> {
            long earlier = before.getOrDefault(name, 0L);
            if (size > earlier * MAX_GROWTH + MAX_NOISE) {
                grown.add(name + ": " + earlier + " -> " + size);
            }
        });
        return grown;
    }

    private long overdueMillis(ReclaimKind kind) {
        return cluster.processes().stream()
                .mapToLong(process -> process.node().overdueMillis(kind))
                .max()
                .orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void everythingLevelsOff(int regions) {
        start(regions);
        var _ = run(PERIOD_MINUTES);
        Map<String, Long> steady = run(PERIOD_MINUTES);

        assertThat(grown(steady, run(PERIOD_MINUTES))).isEmpty();
        assertThat(load.failures()).isEmpty();
        assertThat(load.feedEvents()).isPositive();
        assertNothingIsOverdue();
        // A feed keeps its tombstones for its retention and the minimum age.
        long retainedMillis =
                ChurningLoad.PLAIN_TOMBSTONES_PER_ROUND * MIN_AGE_MILLIS
                        + FEED_MILLIS
                        + MIN_AGE_MILLIS;
        long predicted = retainedMillis / ROUND_MILLIS * BucketProperties.DEFAULT.n() * regions;
        assertThat(steady.get(ShardTable.TOMBSTONES.name()))
                .isBetween(predicted, predicted * 5 / 4);

        Machine absent = cluster.machines().getLast();
        absent.crash();
        var _ = run(PERIOD_MINUTES);
        assertThat(
                        List.of(
                                ReclaimKind.TOMBSTONES,
                                ReclaimKind.FOLDS,
                                ReclaimKind.STRONG_TOMBSTONES))
                .allMatch(kind -> overdueMillis(kind) > MIN_AGE_MILLIS / 2);
        absent.start();
        var _ = run(PERIOD_MINUTES);

        assertThat(grown(steady, run(PERIOD_MINUTES / 2))).isEmpty();
        assertNothingIsOverdue();
    }

    private void assertNothingIsOverdue() {
        assertThat(ReclaimKind.values()).allMatch(kind -> overdueMillis(kind) < MINUTE_MILLIS);
    }
}
