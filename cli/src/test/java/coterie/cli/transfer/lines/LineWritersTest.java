package coterie.cli.transfer.lines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.transfer.lines.LineWriters.PendingLine;
import coterie.ring.await.Await;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class LineWritersTest {

    private static PendingLine line(String key, int index) {
        return new PendingLine(
                new ImportedLine(index, key.getBytes(UTF_8), List.of(), false, false), index);
    }

    private static String keyOf(PendingLine pending) {
        return new String(pending.line().key(), UTF_8);
    }

    @Test
    void allLinesOfAKeyAreStoredInOrderAndInDifferentGroups() throws InterruptedException {
        int keys = 3_000;
        Map<String, List<Long>> stored = new ConcurrentHashMap<>();

        try (LineWriters writers =
                new LineWriters((group, _) -> {
                    assertThat(group.stream().map(LineWritersTest::keyOf)).doesNotHaveDuplicates();
                    for (PendingLine line : group) {
                        stored.computeIfAbsent(keyOf(line), _ -> new CopyOnWriteArrayList<>())
                                .add(line.recordIndex());
                    }
                })) {
            for (int i = 0; i < 7 * keys; i++) {
                writers.add(line("key " + i % keys, i));
            }
        }

        assertThat(stored.values())
                .hasSize(keys)
                .allSatisfy(indexes -> assertThat(indexes).hasSize(7).isSorted());
    }

    @Test
    void aLineIsStoredAlthoughNoOtherFollows() throws InterruptedException {
        BlockingQueue<PendingLine> stored = new LinkedBlockingQueue<>();
        try (LineWriters writers = new LineWriters((group, _) -> stored.addAll(group))) {
            writers.add(line("a", 1));

            assertThat(Await.next(stored).recordIndex()).isOne();
        }
    }

    @Test
    void anUnexpectedFailureIsThrownAtTheEnd() throws InterruptedException {
        Error failure = new StackOverflowError();
        LineWriters writers =
                new LineWriters((_, _) -> {
                    throw failure;
                });
        writers.add(line("a", 1));

        assertThatThrownBy(writers::close).hasCause(failure);
    }
}
