package coterie.features.strong.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.cluster.status.StrongStatus;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class OnceRecordsTest implements StrongKeys {

    private static final long STORED_SECRET = 7;
    private static final long NEW_SECRET = 9;
    private static final Version VERSION = new Version(1, 1);
    private static final Key KEY = Key.of("b", "k".getBytes(UTF_8));
    private static final Key RECORD = Key.of(OnceRecords.BUCKET, "0".repeat(64).getBytes(UTF_8));
    private static final Content VALUE = new Content("application/json", "1".getBytes(UTF_8));

    private final List<Part> committed = new ArrayList<>();

    @Test
    void copyIsSealedEvenIfItsContentTypeDiffers() {
        update(new Condition.Unchanged(VERSION), new Content("text/plain", VALUE.bytes()));

        assertThat(SealedCopy.of((Content) committed.getLast().newValue())).isNotNull();
        assertThat(committed.getFirst().secret()).isEqualTo(STORED_SECRET);
    }

    /** The key may be deleted between the read of its secret and the commit. */
    @Test
    void writeThatCanFollowADeleteDoesNotRestoreTheSecret() {
        for (Condition condition :
                List.of(
                        Condition.Absent.ABSENT,
                        Condition.Always.ALWAYS,
                        Condition.Unchanged.ANY)) {
            update(condition, VALUE);

            assertThat(committed.getFirst().secret()).isEqualTo(NEW_SECRET);
        }
    }

    private void update(Condition condition, Content value) {
        committed.clear();
        Credential caller = new Credential("app", "", List.of(Grant.parse("write:b")));
        List<Part> parts =
                List.of(
                        new Part(KEY, condition, value),
                        new Part(RECORD, Condition.Absent.ABSENT, VALUE));
        new OnceRecords(this, caller, OnceRecords.Storage.PRIVATE, () -> NEW_SECRET)
                .transact(new TransactionRequest("t", parts, null, 1, 1L), _ -> {});
    }

    @Override
    public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
        listener.accept(new StrongOutcome.Found(VERSION, VALUE, 0, STORED_SECRET));
    }

    @Override
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        committed.addAll(request.parts());
    }

    @Override
    public void snapshot(List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        throw new AssertionError();
    }

    @Override
    public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
        throw new AssertionError();
    }

    @Override
    public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
        throw new AssertionError();
    }

    @Override
    public StrongStatus strongStatus() {
        throw new AssertionError();
    }
}
