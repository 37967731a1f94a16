package coterie.storage.core.write;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.core.memtable.MemtableTest;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.tables.KeyedHash;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a flush from the commit log to LMDB becomes due. */
class FlushTriggerTest {

    private static final long MEMTABLE_BYTES = 1 << 20;
    private static final int SAMPLES = 100;

    private final FlushTrigger trigger =
            new FlushTrigger(
                    new WriteBuffers(false, 0, new KeyedHash(1)),
                    MEMTABLE_BYTES,
                    new SplittableRandom(1),
                    0);

    /**
     * Returns the log size at which a flush becomes due, with an empty memtable and no elapsed
     * time.
     */
    private long logBytesUntilDue() {
        trigger.beforeAppend(0);
        long bytes = 0;
        for (; !trigger.isDue(0); bytes += 4096) {
            trigger.afterAppend(4096);
        }
        return bytes;
    }

    @Test
    void eachFlushGetsARandomThresholdBetween80And100PercentOfTheLimit() {
        long limit = FlushTrigger.LOG_TO_MEMTABLE_RATIO * MEMTABLE_BYTES;
        long[] thresholds =
                LongStream.range(0, SAMPLES)
                        .map(_ -> {
                            long threshold = logBytesUntilDue();
                            trigger.onFlushStarted();
                            return threshold;
                        })
                        .toArray();
        assertThat(LongStream.of(thresholds))
                .allMatch(threshold -> threshold >= limit * 4 / 5 && threshold <= limit);
        assertThat(LongStream.of(thresholds).distinct().count()).isGreaterThan(SAMPLES / 2);
    }

    @ParameterizedTest
    @CsvSource({"16, 5", "64, 20", "256, 60"})
    void ageLimitGrowsWithMemtableSize(long mebibytes, long seconds) {
        FlushTrigger sizedTrigger =
                new FlushTrigger(
                        new WriteBuffers(false, 0, new KeyedHash(1)),
                        mebibytes << 20,
                        new SplittableRandom(1),
                        0);
        long age = TimeUnit.SECONDS.toNanos(seconds);
        sizedTrigger.beforeAppend(0);

        assertThat(sizedTrigger.isDue(age * 4 / 5 - 1)).isFalse();
        assertThat(sizedTrigger.isDue(age)).isTrue();
        assertThat(sizedTrigger.nanosUntilDue(0)).isBetween(age * 4 / 5, age + 1);
    }

    @Test
    @Tag("ci")
    void rowLimitAppliesRegardlessOfMemtableSize() {
        WriteBuffers buffers = new WriteBuffers(false, 0, new KeyedHash(1));
        FlushTrigger largeTrigger = new FlushTrigger(buffers, 1L << 30, new SplittableRandom(1), 0);
        for (int row = 0; row < FlushTrigger.MAX_ROWS; row++) {
            assertThat(largeTrigger.fillRatio()).isLessThan(1);
            MemtableTest.put(buffers, "k" + row, null);
            MemtableTest.sync(buffers);
        }

        assertThat(largeTrigger.isDue(0)).isTrue();
        assertThat(largeTrigger.fillRatio()).isEqualTo(1);
    }

    @Test
    void triggerIsFullOnlyAtTheLimitAndBecomesDueWithAge() {
        long limit = FlushTrigger.LOG_TO_MEMTABLE_RATIO * MEMTABLE_BYTES;
        trigger.beforeAppend(0);
        trigger.afterAppend(limit - 1);
        assertThat(trigger.isDue(0)).isTrue();
        assertThat(trigger.fillRatio()).isLessThan(1);
        trigger.afterAppend(1);
        assertThat(trigger.fillRatio()).isEqualTo(1);
        trigger.onFlushStarted();
        assertThat(trigger.isDue(FlushTrigger.AGE_STEP_NANOS * 4 / 5 - 1)).isFalse();
        assertThat(trigger.isDue(FlushTrigger.AGE_STEP_NANOS)).isTrue();
    }
}
