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
public final class CellProbe {

    public static final String MISSING = "(missing)";
    public static final String DAMAGED = "(damaged)";

    private final EngineHarness harness;

    public CellProbe(EngineHarness harness) {
        this.harness = harness;
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** What stands in a cell, told in a text. */
    public static String text(Cell cell) {
        return switch (cell) {
            case Cell.Missing _ -> MISSING;
            case Cell.Damaged _ -> DAMAGED;
            case Cell.Holds(byte[] content) -> new String(content, StandardCharsets.UTF_8);
        };
    }

    /** An update as a function, which brings so many bytes. */
    public record Edit<A>(Function<Cells, A> function, long sizeBytes, boolean mayUseReserve)
            implements CellUpdate<A> {
        @Override
        public A apply(Cells cells) {
            return function.apply(cells);
        }
    }

    /** Overwrites a listed cell and returns what it held. */
    public static Function<Cells, String> put(Key key, String text) {
        return cells -> {
            String before = text(cells.get(key));
            cells.put(key, bytes(text), true);
            return before;
        };
    }

    /** Empties a cell and returns what it held. */
    public static Function<Cells, String> remove(Key key) {
        return cells -> {
            String before = text(cells.get(key));
            cells.remove(key);
            return before;
        };
    }

    /** Returns what a cell holds. */
    public static Function<Cells, String> look(Key key) {
        return cells -> text(cells.get(key));
    }

    /** Queues an update and does not wait for it. */
    public <A> Heard<A> send(PartitionId partition, Function<Cells, A> function) {
        return send(partition, new Edit<>(function, 0, false), true);
    }

    public <A> Heard<A> send(PartitionId partition, CellUpdate<A> update, boolean wanted) {
        Heard<A> heard = new Heard<>(wanted);
        heard.insideChange = true;
        harness.engine().change(partition, update, heard);
        heard.insideChange = false;
        return heard;
    }

    /** Makes the update durable, or fails, and says what it returned. */
    public <A> A change(PartitionId partition, Function<Cells, A> function) {
        return answer(send(partition, function));
    }

    public <A> A answer(Heard<A> heard) {
        harness.runUntil(heard::isEnded);
        assertThat(heard.failed).isNull();
        return Objects.requireNonNull(heard.answer);
    }

    public boolean hasFailed(Heard<?> heard) {
        harness.runUntil(heard::isEnded);
        return heard.failed != null;
    }

    public UpdateOutcome failure(Heard<?> heard) {
        harness.runUntil(heard::isEnded);
        return Objects.requireNonNull(heard.failed);
    }

    /** What is read of the partition's own cell and of the key's. */
    public List<String> read(Key key) {
        List<String> texts = new ArrayList<>();
        harness.engine()
                .readCells(
                        key,
                        (ofPartition, ofKey) ->
                                texts.addAll(List.of(text(ofPartition), text(ofKey))));
        harness.runUntil(() -> !texts.isEmpty());
        return texts;
    }

    public <P> P scan(TableScan<P> scan) {
        return new EngineProbe(harness).scan(scan);
    }

    /** All cells under the keys of a partition, in steps. */
    public List<CellScan.Entry> scanAll(PartitionId partition, int maxCells, long maxBytes) {
        return new EngineProbe(harness)
                .all(
                        maxCells,
                        null,
                        (Key after) -> new CellScan(partition, after, maxCells, maxBytes));
    }

    /** All listed keys of a bucket with a prefix in a partition, in steps. */
    public List<String> listAll(PartitionId partition, String bucket, String prefix, int limit) {
        List<String> keys = new ArrayList<>();
        byte[] after = null;
        do {
            Listing listing = new Listing(partition, bucket, bytes(prefix), after, limit);
            Page<CellScan.Entry, Key> page = scan(new CellListing(listing, 1 << 20)).page();
            assertThat(page.entries()).hasSizeLessThanOrEqualTo(limit);
            page.entries().forEach(entry -> keys.add(text(new Cell.Holds(entry.key().bytes()))));
            Key last = page.resumeAfter();
            after = last == null ? null : last.bytes();
        } while (after != null);
        return keys;
    }

    /** What the listener of one update heard. */
    public final class Heard<A> implements CellListener<A> {

        private final boolean wanted;
        private boolean insideChange;
        private @Nullable A answer;
        private @Nullable UpdateOutcome failed;

        private Heard(boolean wanted) {
            this.wanted = wanted;
        }

        @Override
        public boolean isStillWanted() {
            return wanted;
        }

        @Override
        public void durable(A returned) {
            checkCall();
            answer = returned;
        }

        @Override
        public void failed(UpdateOutcome outcome) {
            checkCall();
            assertThat(outcome)
                    .isInstanceOfAny(UpdateOutcome.Rejected.class, UpdateOutcome.Failed.class);
            failed = outcome;
        }

        private void checkCall() {
            assertThat(harness.isOnMailbox()).as("on the mailbox").isTrue();
            assertThat(insideChange).as("inside change()").isFalse();
            assertThat(isEnded()).as("heard before").isFalse();
        }

        public boolean isEnded() {
            return answer != null || failed != null;
        }
    }
}
