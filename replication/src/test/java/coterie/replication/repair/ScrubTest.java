package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.cluster.shard.CorruptKeys;
import coterie.replication.ShardFixture;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Content;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the scrub's pacing. */
class ScrubTest {

    private static final int KEYS = 32;
    private static final int VALUE_BYTES = 64 << 10;
    private static final long STEP_BYTES = 256 << 10;

    /** Reading 2 MiB takes 0.5 s at the maximum rate, and 16 s at the minimum rate. */
    @ParameterizedTest
    @CsvSource({"0, 0, 2", "1000, 15, 18"})
    void scrubSlowsDownWhileClientsKeepTheShardBusy(
            int requestsPerSecond, int minSeconds, int maxSeconds) {
        ShardFixture fixture = new ShardFixture(2, 4);
        for (int i = 0; i < KEYS; i++) {
            fixture.store(
                    fixture.n1(),
                    ShardFixture.key(i),
                    ShardFixture.siblingsWithCounter(1, new Content("a/b", new byte[VALUE_BYTES])));
        }
        Scrub scrub =
                new Scrub(
                        fixture.n1().context(),
                        fixture.n1().corruptRecords(),
                        _ -> {},
                        new CorruptKeys(fixture.n1().context().environment(), (_, _) -> {}));
        simulateSecond(fixture, requestsPerSecond);
        simulateSecond(fixture, requestsPerSecond);
        scrub.start();

        int seconds = 0;
        while (scrub.status().passes() == 0) {
            simulateSecond(fixture, requestsPerSecond);
            seconds += scrub.status().rows() > 0 ? 1 : 0;
        }

        assertThat(scrub.status().rows())
                .as("each row of each table, once")
                .isEqualTo(
                        ShardTable.CHECKSUMMED.stream()
                                .mapToLong(table -> fixture.diskOfN1().table(table).size())
                                .sum());
        assertThat(seconds).isBetween(minSeconds, maxSeconds);
    }

    private static void simulateSecond(ShardFixture fixture, int requestsPerSecond) {
        for (int i = 0; i < requestsPerSecond; i++) {
            fixture.n1().context().budget().recordClientLatency(1_000_000);
        }
        fixture.advanceMillis(1_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {20, 300})
    void aBusyShardOfManyGibibytesIsReadInADay(long gibibytes) {
        long steps = (gibibytes << 30) / STEP_BYTES;

        assertThat(
                        (double) steps
                                * Scrub.pageDurationNanos(STEP_BYTES, 1.0 / steps)
                                / Scrub.DAY_NANOS)
                .isCloseTo(1, within(.001));
    }
}
