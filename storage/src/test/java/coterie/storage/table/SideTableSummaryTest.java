package coterie.storage.table;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.storage.binary.MalformedException;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SideTableSummaryTest {
    private static final NodeId TARGET = new NodeId("n2");
    private static final int HINTS = 100;

    private int deliveredHints;
    private int scannedRows;

    /**
     * A hint order index whose scans must skip over delivered hints, as real scans do until the
     * next flush.
     */
    private final class FakeOrderIndex implements Rows {
        @Override
        public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
            return null;
        }

        @Override
        public void walk(ShardTable table, byte[] from, Visitor visitor) {
            for (int order = 0; order < HINTS; order++) {
                byte[] key = RowKeys.hintOrder(TARGET, order);
                if (Arrays.compareUnsigned(key, from) >= 0) {
                    scannedRows++;
                    if (order >= deliveredHints
                            && !visitor.visit(
                                    ByteBuffer.wrap(key),
                                    ByteBuffer.allocate(Long.BYTES).putLong(0, order))) {
                        return;
                    }
                }
            }
        }

        @Override
        public void reportCorruption(ShardTable table, MalformedException cause) {
            throw new AssertionError(cause);
        }
    }

    @Test
    void oldestHintIsFoundWithoutRescanningDeliveredHints() {
        SideTableSummary summary = SideTableSummary.EMPTY;
        for (; deliveredHints < HINTS; deliveredHints++) {
            RowChanges changes = new RowChanges(() -> new TreeMap<>(Arrays::compareUnsigned));
            changes.addHintDelta(TARGET, deliveredHints == 0 ? HINTS : -1, 0);
            summary = summary.afterCommit(changes, new FakeOrderIndex());

            assertThat(summary.hints().values())
                    .containsExactly(
                            new HintBacklog(TARGET, HINTS - deliveredHints, 0, deliveredHints));
        }
        assertThat(scannedRows).isLessThan(2 * HINTS);
    }
}
