package coterie.replication.purge;

import static coterie.replication.purge.DeclinedTombstones.SAMPLE_SIZE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.version.CausalContext;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeclinedTombstonesTest {

    private final DeclinedTombstones declined = new DeclinedTombstones();

    private static TombstoneScan.Entry tombstone(String bucket, String key) {
        return new TombstoneScan.Entry(
                Key.of(bucket, key.getBytes(UTF_8)), 1, 1, CausalContext.EMPTY);
    }

    private void decline(String bucket, String prefix, int count) {
        IntStream.range(0, count)
                .forEach(i -> declined.record(tombstone(bucket, prefix + i), false));
    }

    @ParameterizedTest
    @CsvSource({"plain, k", "jobs@, q/"})
    void onlyAnUnbrokenSampleSkipsTheRest(String bucket, String prefix) {
        TombstoneScan.Entry next = tombstone(bucket, prefix + "next");
        decline(bucket, prefix + "a", SAMPLE_SIZE - 1);
        declined.record(tombstone(bucket, prefix + "purged"), true);
        decline(bucket, prefix + "b", SAMPLE_SIZE - 1);
        assertThat(declined.shouldSkip(next)).isFalse();

        decline(bucket, prefix + "c", 1);

        assertThat(declined.shouldSkip(next)).isTrue();
        assertThat(declined.shouldSkip(tombstone("other", "k"))).isFalse();
    }

    @Test
    void collectionCountsOnceInTheSampleOfItsBucket() {
        decline("jobs@", "large/", 10 * SAMPLE_SIZE);
        IntStream.range(2, SAMPLE_SIZE).forEach(i -> decline("jobs@", i + "/", 3));
        assertThat(declined.shouldSkip(tombstone("jobs@", "next/1"))).isFalse();

        decline("jobs@", "last/", 3);

        assertThat(declined.shouldSkip(tombstone("jobs@", "next/1"))).isTrue();
    }

    @Test
    void longContextsAreNeverSkipped() {
        decline("plain", "k", SAMPLE_SIZE);
        CausalContext prunable = ShardFixture.siblingsWithCounter(1).context();

        assertThat(
                        declined.shouldSkip(
                                new TombstoneScan.Entry(
                                        tombstone("plain", "next").key(), 1, 1, prunable)))
                .isFalse();
    }
}
