package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Asks an engine for cells that hold texts, and checks at every callback what holds of all. */
public final class RegisterRowProbe {

    public static final String MISSING = "(missing)";
    public static final String CORRUPT = "(damaged)";

    private final EngineHarness harness;

    public RegisterRowProbe(EngineHarness harness) {
        this.harness = harness;
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** What stands in a cell, told in a text. */
    public static String text(RegisterRow row) {
        return switch (row) {
            case RegisterRow.Missing _ -> MISSING;
            case RegisterRow.Corrupt _ -> CORRUPT;
            case RegisterRow.Present(byte[] content) -> new String(content, StandardCharsets.UTF_8);
        };
    }

    /** An update as a function, which brings so many bytes. */
    public record FunctionUpdate<A>(
            Function<RegisterRows, A> function, long sizeBytes, boolean canUseReservedSpace)
            implements RegisterRowUpdate<A> {
        @Override
        public A apply(RegisterRows rows) {
            return function.apply(rows);
        }
    }

    /** Overwrites a listed cell and returns what it held. */
    public static Function<RegisterRows, String> put(Key key, String text) {
        return rows -> {
            String before = text(rows.get(key));
            rows.put(key, bytes(text), true);
            return before;
        };
    }

    /** Empties a cell and returns what it held. */
    public static Function<RegisterRows, String> remove(Key key) {
        return rows -> {
            String before = text(rows.get(key));
            rows.remove(key);
            return before;
        };
    }

    /** Returns what a cell holds. */
    public static Function<RegisterRows, String> readRow(Key key) {
        return rows -> text(rows.get(key));
    }

    /** Queues an update and does not wait for it. */
    public <A> RecordingRowListener<A> send(
            PartitionId partition, Function<RegisterRows, A> function) {
        return send(partition, new FunctionUpdate<>(function, 0, false), true);
    }

    public <A> RecordingRowListener<A> send(
            PartitionId partition, RegisterRowUpdate<A> update, boolean isCallerWaiting) {
        RecordingRowListener<A> listener = new RecordingRowListener<>(isCallerWaiting);
        listener.isSubmitting = true;
        harness.engine().updateRegisters(partition, update, listener);
        listener.isSubmitting = false;
        return listener;
    }

    /** Makes the update durable, or fails, and says what it returned. */
    public <A> A update(PartitionId partition, Function<RegisterRows, A> function) {
        return awaitResult(send(partition, function));
    }

    public <A> A awaitResult(RecordingRowListener<A> listener) {
        harness.runUntil(listener::isCompleted);
        assertThat(listener.failure).isNull();
        return Objects.requireNonNull(listener.result);
    }

    public boolean hasFailed(RecordingRowListener<?> listener) {
        harness.runUntil(listener::isCompleted);
        return listener.failure != null;
    }

    public UpdateOutcome awaitFailure(RecordingRowListener<?> listener) {
        harness.runUntil(listener::isCompleted);
        return Objects.requireNonNull(listener.failure);
    }

    /** What is read of the partition's own cell and of the key's. */
    public List<String> read(Key key) {
        List<String> texts = new ArrayList<>();
        harness.engine()
                .readRegister(
                        key,
                        (partitionRow, keyRow) ->
                                texts.addAll(List.of(text(partitionRow), text(keyRow))));
        harness.runUntil(() -> !texts.isEmpty());
        return texts;
    }

    public <P> P scan(TableScan<P> scan) {
        return new EngineProbe(harness).scan(scan);
    }

    /** All cells under the keys of a partition, in steps. */
    public List<RegisterRowScan.Entry> scanAll(PartitionId partition, int maxRows, long maxBytes) {
        return new EngineProbe(harness)
                .readAllPages(
                        maxRows,
                        null,
                        (Key after) -> new RegisterRowScan(partition, after, maxRows, maxBytes));
    }

    /** All listed keys of a bucket with a prefix in a partition, in steps. */
    public List<String> listAll(PartitionId partition, String bucket, String prefix, int limit) {
        List<String> keys = new ArrayList<>();
        byte[] after = null;
        do {
            Listing listing = new Listing(partition, bucket, bytes(prefix), after, limit);
            Page<RegisterRowScan.Entry, Key> page =
                    scan(new RegisterListing(listing, 1 << 20)).page();
            assertThat(page.entries()).hasSizeLessThanOrEqualTo(limit);
            page.entries()
                    .forEach(entry -> keys.add(text(new RegisterRow.Present(entry.key().bytes()))));
            Key last = page.resumeAfter();
            after = last == null ? null : last.bytes();
        } while (after != null);
        return keys;
    }

    /** What the listener of one update heard. */
    public final class RecordingRowListener<A> implements RegisterUpdateListener<A> {

        private final boolean isCallerWaiting;
        private boolean isSubmitting;
        private @Nullable A result;
        private @Nullable UpdateOutcome failure;

        private RecordingRowListener(boolean isCallerWaiting) {
            this.isCallerWaiting = isCallerWaiting;
        }

        @Override
        public boolean isCallerWaiting() {
            return isCallerWaiting;
        }

        @Override
        public void onDurable(A updateResult) {
            assertCallbackRules();
            result = updateResult;
        }

        @Override
        public void onFailed(UpdateOutcome outcome) {
            assertCallbackRules();
            assertThat(outcome)
                    .isInstanceOfAny(UpdateOutcome.Rejected.class, UpdateOutcome.Failed.class);
            failure = outcome;
        }

        private void assertCallbackRules() {
            assertThat(harness.isOnMailbox()).as("on the mailbox").isTrue();
            assertThat(isSubmitting).as("inside change()").isFalse();
            assertThat(isCompleted()).as("heard before").isFalse();
        }

        public boolean isCompleted() {
            return result != null || failure != null;
        }
    }
}
