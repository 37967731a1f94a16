package coterie.storage.table;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.storage.HintCount;
import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SideTableSummaryTest {
    private static final NodeId TARGET = new NodeId("n2");
    private static final int HINTS = 100;

    private int delivered;
    private int passed;

    /**
     * The order of hints, in which a walk has to pass the delivered ones, as it does until a drain.
     */
    private final class Order implements Rows {
        @Override
        public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
            return null;
        }

        @Override
        public void walk(ShardTable table, byte[] from, Visitor visitor) {
            for (int order = 0; order < HINTS; order++) {
                byte[] key = RowKeys.hintOrder(TARGET, order);
                if (Arrays.compareUnsigned(key, from) >= 0) {
                    passed++;
                    if (order >= delivered
                            && !visitor.visit(
                                    ByteBuffer.wrap(key),
                                    ByteBuffer.allocate(Long.BYTES).putLong(0, order))) {
                        return;
                    }
                }
            }
        }

        @Override
        public void damaged(ShardTable table, MalformedException cause) {
            throw new AssertionError(cause);
        }
    }

    @Test
    void theOldestHintIsFoundWithoutPassingAllThatWereDelivered() {
        SideTableSummary ledger = SideTableSummary.EMPTY;
        for (; delivered < HINTS; delivered++) {
            RowChanges changes = new RowChanges(() -> new TreeMap<>(Arrays::compareUnsigned));
            changes.grow(TARGET, delivered == 0 ? HINTS : -1, 0);
            ledger = ledger.after(changes, new Order());

            assertThat(ledger.hints().values())
                    .containsExactly(new HintCount(TARGET, HINTS - delivered, 0, delivered));
        }
        assertThat(passed).isLessThan(2 * HINTS);
    }
}
