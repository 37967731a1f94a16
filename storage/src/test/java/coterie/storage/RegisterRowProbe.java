package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterRows;
import coterie.storage.row.RegisterTombstones;
import coterie.storage.row.Stamp;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RegisterListing;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.scan.TableScan;
import coterie.storage.update.UpdateOutcome;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A blocking test client for an engine's register rows, with strings as contents. It checks that
 * each callback runs once, on the mailbox, and not inside the submitting call.
 */
public final class RegisterRowProbe {

    public static final String MISSING = "(missing)";
    public static final String CORRUPT = "(corrupt)";

    /** Treats a row as a tombstone if its text begins with "deleted". */
    public static final RegisterTombstones TOMBSTONES =
            new RegisterTombstones() {
                @Override
                public long generation(RegisterRow partitionRow) {
                    return 0;
                }

                @Override
                public @Nullable Stamp stampIfDeleted(long generation, RegisterRow.Present row) {
                    return text(row).startsWith("deleted")
                            ? new Stamp(1, 1, text(row).hashCode())
                            : null;
                }
            };

    private final EngineHarness harness;

    public RegisterRowProbe(EngineHarness harness) {
        this.harness = harness;
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the row's content as a string, or {@link #MISSING} or {@link #CORRUPT}. */
    public static String text(RegisterRow row) {
        return switch (row) {
            case RegisterRow.Missing _ -> MISSING;
            case RegisterRow.Corrupt _ -> CORRUPT;
            case RegisterRow.Present(byte[] content) -> new String(content, StandardCharsets.UTF_8);
        };
    }

    /** Writes a row that appears in listings, and returns its previous content. */
    public static Function<RegisterRows, String> put(Key key, String text) {
        return rows -> {
            String before = text(rows.get(key));
            rows.put(key, bytes(text), true);
            return before;
        };
    }

    /** Removes a row, and returns its previous content. */
    public static Function<RegisterRows, String> remove(Key key) {
        return rows -> {
            String before = text(rows.get(key));
            rows.remove(key);
            return before;
        };
    }

    /** Returns a row's content without changing it. */
    public static Function<RegisterRows, String> readRow(Key key) {
        return rows -> text(rows.get(key));
    }

    /** Queues an update and does not wait for it. */
    public <A> RecordingRowListener<A> send(
            PartitionId partition, Function<RegisterRows, A> function) {
        return send(partition, RegisterRowUpdate.of(0, false, function), true);
    }

    public <A> RecordingRowListener<A> send(
            PartitionId partition, RegisterRowUpdate<A> update, boolean isCallerWaiting) {
        RecordingRowListener<A> listener = new RecordingRowListener<>(isCallerWaiting);
        listener.isSubmitting = true;
        harness.engine().updateRegisters(partition, update, listener);
        listener.isSubmitting = false;
        return listener;
    }

    /** Runs the update, asserts that it becomes durable, and returns its result. */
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

    /** Returns the contents of the partition-wide row and the key's row, in that order. */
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

    /** Returns the rows of all keys in the partition, reading page by page. */
    public List<RegisterRowScan.Entry> scanAll(PartitionId partition, int maxRows, long maxBytes) {
        return new EngineProbe(harness)
                .readAllPages(
                        maxRows,
                        null,
                        (Key after) -> new RegisterRowScan(partition, after, maxRows, maxBytes));
    }

    RegisterListing.Result list(Listing keys, long maxBytes) {
        return scan(new RegisterListing(keys, maxBytes, DeletedRun.UNLIMITED, TOMBSTONES));
    }

    /** Returns the partition's listed keys with the bucket and prefix, reading page by page. */
    public List<String> listAll(PartitionId partition, String bucket, String prefix, int limit) {
        List<String> keys = new ArrayList<>();
        byte[] after = null;
        do {
            Listing listing = new Listing(partition, bucket, bytes(prefix), after, limit);
            Page<RangeEntry<RegisterRow>, Key> page = list(listing, 1 << 20).page();
            assertThat(page.entries()).hasSizeLessThanOrEqualTo(limit);
            page.entries()
                    .forEach(entry -> keys.add(text(new RegisterRow.Present(entry.key().bytes()))));
            Key last = page.resumeAfter();
            after = last == null ? null : last.bytes();
        } while (after != null);
        return keys;
    }

    /** Records the outcome of one update. */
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
            assertThat(isSubmitting).as("called inside updateRegisters()").isFalse();
            assertThat(isCompleted()).as("already completed").isFalse();
        }

        public boolean isCompleted() {
            return result != null || failure != null;
        }
    }
}
