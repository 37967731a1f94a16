package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Partitioner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class PreloadOrderTest {
    private static final int KEYS = 5_000;

    /** The low bits of a hash, which may not fit in the sort value. */
    private static final int UNORDERED_BITS = 36;

    @Test
    void everyKeyAppearsExactlyOnce() {
        PreloadOrder order = new PreloadOrder("b", KEYS, 64);
        assertThat(IntStream.range(0, KEYS).map(order::keyAt).sorted())
                .containsExactlyElementsOf(IntStream.range(0, KEYS).boxed().toList());
    }

    @Test
    void keysAreOrderedByGroupOfFourPartitionsAndThenByHash() {
        for (int partitions : List.of(1, 64, 4_096)) {
            PreloadOrder order = new PreloadOrder("b", KEYS, partitions);
            Partitioner partitioner = new Partitioner(partitions);
            int group = 0;
            Map<Integer, Long> lastHashByPartition = new HashMap<>();
            for (int position = 0; position < KEYS; position++) {
                long hash = RequestEncoder.key("b", order.keyAt(position)).hash();
                int partition = partitioner.of(hash).value();
                assertThat(partition / 4).isGreaterThanOrEqualTo(group);
                group = partition / 4;
                Long previousHash = lastHashByPartition.put(partition, hash);
                if (previousHash != null) {
                    assertThat(previousHash >>> UNORDERED_BITS)
                            .as("with %d partitions", partitions)
                            .isLessThanOrEqualTo(hash >>> UNORDERED_BITS);
                }
            }
        }
    }
}
