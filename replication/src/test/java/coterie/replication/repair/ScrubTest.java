package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.replication.ShardFixture;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.Scan;
import coterie.storage.version.Content;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How fast the scrub goes. */
class ScrubTest {

    private static final int KEYS = 32;
    private static final int VALUE_BYTES = 64 << 10;
    private static final long STEP_BYTES = 256 << 10;

    /** 2 MiB take half a second at the most that it reads, and 16 at the least. */
    @ParameterizedTest
    @CsvSource({"0, 0, 2", "1000, 15, 18"})
    void itHoldsBackWhileClientsKeepTheShardBusy(int requests, int minSeconds, int maxSeconds) {
        ShardFixture stage = new ShardFixture(2, 4);
        for (int i = 0; i < KEYS; i++) {
            stage.store(
                    stage.one(),
                    ShardFixture.key(i),
                    ShardFixture.written(1, new Content("a/b", new byte[VALUE_BYTES])));
        }
        Scrub scrub =
                new Scrub(
                        stage.one().context(),
                        stage.one().completeness(),
                        stage.ring().partitioner().all());
        second(stage, requests);
        second(stage, requests);
        scrub.start();

        int seconds = 0;
        while (scrub.status().passes() == 0) {
            second(stage, requests);
            seconds += scrub.status().records() > 0 ? 1 : 0;
        }

        assertThat(scrub.status().records()).isEqualTo(KEYS);
        assertThat(seconds).isBetween(minSeconds, maxSeconds);
    }

    private static void second(ShardFixture stage, int requests) {
        for (int i = 0; i < requests; i++) {
            stage.one().context().budget().requestTook(1_000_000);
        }
        stage.pass(1_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {20, 300})
    void aBusyShardOfManyGibibytesIsReadInADay(long gibibytes) {
        long steps = (gibibytes << 30) / STEP_BYTES;

        assertThat((double) steps * Scrub.paceNanos(STEP_BYTES, 1.0 / steps) / Scrub.DAY_NANOS)
                .isCloseTo(1, within(.001));
    }

    @Test
    void aKeysHashTellsHowFarAPassHasCome() {
        for (int partitions : new int[] {1, 4}) {
            Partitioner partitioner = new Partitioner(partitions);
            PartitionId last = partitioner.all().getLast();
            HashRange range = partitioner.range(last);
            List<Key> keys =
                    IntStream.range(0, 20_000)
                            .mapToObj(ShardFixture::key)
                            .filter(key -> partitioner.of(key).equals(last))
                            .sorted(Scan.ORDER)
                            .toList();
            Key quarter = keys.get(keys.size() / 4);

            assertThat(Scrub.share(range, null, quarter)).isCloseTo(.25, within(.03));
            assertThat(Scrub.share(range, quarter, null)).isCloseTo(.75, within(.03));
            assertThat(Scrub.share(range, null, null)).isOne();
        }
    }
}
