package coterie.replication.hint;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.replication.ShardFixture;
import coterie.replication.replica.WriteRequest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how many hints a session keeps in flight, and when it reports failure. */
class HintSessionTest {

    private static final long MAX_DURATION_MILLIS = HintSession.MAX_DURATION_NANOS / 1_000_000;

    private final ShardFixture fixture = new ShardFixture(2, 8);
    private final List<Boolean> results = new ArrayList<>();

    private void storeHintsAndStartSession(int hints, int bytes) {
        Content value = new Content("text/plain", new byte[bytes]);
        StoreHint storeHint =
                new StoreHint(
                        new ReplicatedRecord(ShardFixture.siblingsWithCounter(1, value), 2), false);
        for (int i = 0; i < hints; i++) {
            fixture.n1()
                    .engine()
                    .update(
                            new Slot.Hint(ShardFixture.N2, ShardFixture.key(i)),
                            storeHint,
                            _ -> {});
            fixture.advanceMillis(20);
        }
        new HintSession(fixture.n1().context(), ShardFixture.N2, true, results::add).start();
    }

    @ParameterizedTest
    @CsvSource({"8, 128", "1048576, 4"})
    void sessionSendsOneWindowAndFailsWhenTheTargetNeverReplies(int bytes, int windowSize) {
        fixture.rewriteMessagesFromN2(_ -> null);

        storeHintsAndStartSession(windowSize + 8, bytes);
        fixture.advanceMillis(MAX_DURATION_MILLIS + 1);

        assertThat(fixture.sentBy(ShardFixture.N1, WriteRequest.DeliverHint.class))
                .hasSize(windowSize);
        assertThat(results).containsExactly(false);
    }

    @Test
    void sessionWithASlowTargetSucceedsDespiteAFullWindow() {
        fixture.delayMessagesFromN2(MAX_DURATION_MILLIS * 2 / 3);

        storeHintsAndStartSession(400, 8);
        fixture.advanceMillis(MAX_DURATION_MILLIS + 1);

        assertThat(fixture.count(Event.HINT_DELIVERED)).isEqualTo(128);
        assertThat(fixture.sentBy(ShardFixture.N1, WriteRequest.DeliverHint.class)).hasSize(256);
        assertThat(results).containsExactly(true);
    }
}
