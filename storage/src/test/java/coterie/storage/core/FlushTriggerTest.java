package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When LMDB takes over what is in the log. */
class FlushTriggerTest {

    private static final long MEMORY_BYTES = 1 << 20;
    private static final int TIMES = 100;

    private final FlushTrigger backlog =
            new FlushTrigger(
                    new WriteBuffers(false, 0, new KeyedHash(1)),
                    MEMORY_BYTES,
                    new SplittableRandom(1),
                    0);

    /** How long a log must be until LMDB takes over, with nothing in memory and no time passed. */
    private long drawn() {
        backlog.grows(0);
        long bytes = 0;
        for (; !backlog.isDue(0); bytes += 4096) {
            backlog.grew(4096);
        }
        return bytes;
    }

    @Test
    void eachTimeAnotherPointIsDrawnNotFarBelowTheBound() {
        long bound = FlushTrigger.LOG_FACTOR * MEMORY_BYTES;
        long[] points =
                LongStream.range(0, TIMES)
                        .map(_ -> {
                            long point = drawn();
                            backlog.isTaken();
                            return point;
                        })
                        .toArray();
        assertThat(LongStream.of(points))
                .allMatch(point -> point >= bound * 4 / 5 && point <= bound);
        assertThat(LongStream.of(points).distinct().count()).isGreaterThan(TIMES / 2);
    }

    @ParameterizedTest
    @CsvSource({"16, 5", "64, 20", "256, 60"})
    void moreMemoryMayTakeLongerToFill(long mebibytes, long seconds) {
        FlushTrigger larger =
                new FlushTrigger(
                        new WriteBuffers(false, 0, new KeyedHash(1)),
                        mebibytes << 20,
                        new SplittableRandom(1),
                        0);
        long age = TimeUnit.SECONDS.toNanos(seconds);
        larger.grows(0);

        assertThat(larger.isDue(age * 4 / 5 - 1)).isFalse();
        assertThat(larger.isDue(age)).isTrue();
        assertThat(larger.dueNanos(0)).isBetween(age * 4 / 5, age + 1);
    }

    @Test
    void manySmallRowsFillItWhateverTheMemory() {
        WriteBuffers layers = new WriteBuffers(false, 0, new KeyedHash(1));
        FlushTrigger large = new FlushTrigger(layers, 1L << 30, new SplittableRandom(1), 0);
        for (int row = 0; row < FlushTrigger.MAX_ROWS; row++) {
            assertThat(large.isFull()).isFalse();
            MemtableTest.put(layers, "k" + row, null);
            MemtableTest.sync(layers);
        }

        assertThat(large.isDue(0)).isTrue();
        assertThat(large.isFull()).isTrue();
    }

    @Test
    void itIsFullOnlyAtTheBoundAndDueOfOldAge() {
        long bound = FlushTrigger.LOG_FACTOR * MEMORY_BYTES;
        backlog.grows(0);
        backlog.grew(bound - 1);
        assertThat(backlog.isDue(0)).isTrue();
        assertThat(backlog.isFull()).isFalse();
        backlog.grew(1);
        assertThat(backlog.isFull()).isTrue();
        backlog.isTaken();
        assertThat(backlog.isDue(FlushTrigger.AGE_STEP_NANOS * 4 / 5 - 1)).isFalse();
        assertThat(backlog.isDue(FlushTrigger.AGE_STEP_NANOS)).isTrue();
    }
}
