package coterie.cli.transfer.lines;

import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.records.RecordFormat;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Stores the records of one file in a bucket. */
public final class BucketImport {

    /** The number of records between the progress messages of {@link #check}. */
    private static final int PROGRESS_RECORDS = 1_000_000;

    /** Called concurrently, with the outcome of each record. */
    public interface Listener {
        void onDone(ImportedLine line, boolean wasWritten);

        /**
         * Reports a record that was not stored.
         *
         * @param line null if the record could not be parsed
         */
        void onRejected(@Nullable ImportedLine line, String reason);

        /** Reports a record that was left out, because the last one of its key wins. */
        default void onSuperseded() {}

        /** Reports a key in which a restore has found another value. */
        default void onKept(ImportedLine line) {
            onRejected(line, "conflict: the key has another value, which was kept");
        }
    }

    private final ImportTarget target;
    private final RecordFormat format;
    private final boolean skipsRejectedLines;
    private final Listener listener;
    private final Outcomes outcomes = new Outcomes();
    private String file = "";

    /** The result of {@link #check}, if it has run. */
    private @Nullable RepeatedKeys repeatedKeys;

    private final AtomicReference<@Nullable LineFailure> failure = new AtomicReference<>();

    /**
     * A line that could not be stored.
     *
     * @param recordIndex its position among the records of the file
     */
    private record LineFailure(long recordIndex, RuntimeException cause) {

        static @Nullable LineFailure first(
                @Nullable LineFailure left, @Nullable LineFailure right) {
            return left == null || (right != null && right.recordIndex < left.recordIndex)
                    ? right
                    : left;
        }
    }

    /**
     * @param skipsRejectedLines whether a rejected line goes to the listener instead of being a
     *     failure
     */
    public BucketImport(
            ImportTarget target,
            RecordFormat format,
            boolean skipsRejectedLines,
            Listener listener) {
        this.target = target;
        this.format = format;
        this.skipsRejectedLines = skipsRejectedLines;
        this.listener = listener;
    }

    /**
     * Reads the records that {@link #storeAll} will read, and makes it leave out those that repeat
     * a key.
     */
    public RepeatedKeys.Conflicts check(InputStream in, RepeatedKeys keys) throws IOException {
        LineReader complete = null;
        try {
            LineReader lines =
                    new LineReader(
                            in, format, skipsRejectedLines ? _ -> {} : null, System.err::println);
            long count = 0;
            for (ImportedLine line = lines.next(); line != null; line = lines.next()) {
                keys.add(line);
                if (++count % PROGRESS_RECORDS == 0) {
                    System.err.println("checked " + count + " so far");
                }
            }
            complete = lines;
        } catch (ProblemException | CharConversionException _) {
            // The second pass stops at the same record, and reports it.
        }
        if (complete != null) {
            complete.requireExpiryField();
        }
        repeatedKeys = keys;
        return keys.finish();
    }

    /** Stores the lines up to the first failure, which {@link #requireNoFailure} then throws. */
    public void storeAll(InputStream in, String fileName) throws IOException {
        file = fileName;
        BatchImport batches = new BatchImport(target, outcomes);
        try (LineWriters writers =
                new LineWriters((group, writeContexts) -> store(batches, group, writeContexts))) {
            submitAll(in, writers);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (Thread.interrupted()) {
            // After an interrupt, the writers discard their queued lines,
            // so the import is incomplete.
            recordFailure(Long.MAX_VALUE, interrupted());
        }
    }

    public void requireNoFailure() {
        LineFailure failed = failure.get();
        if (failed != null) {
            throw failed.cause();
        }
    }

    /** Lines are parsed in order, so that the first invalid one is reported. */
    private void submitAll(InputStream in, LineWriters writers)
            throws IOException, InterruptedException {
        long recordIndex = 0;
        try {
            LineReader lines =
                    new LineReader(
                            in,
                            format,
                            skipsRejectedLines ? reason -> listener.onRejected(null, reason) : null,
                            repeatedKeys == null ? System.err::println : _ -> {});
            while (failure.get() == null) {
                recordIndex++;
                ImportedLine line = lines.next();
                if (line == null) {
                    lines.requireExpiryField();
                    return;
                }
                submit(line, recordIndex, writers);
            }
        } catch (ProblemException e) {
            recordFailure(recordIndex, e);
        } catch (CharConversionException e) {
            recordFailure(recordIndex, new ProblemException("bad-line: " + e.getMessage(), e));
        }
    }

    private void submit(ImportedLine line, long recordIndex, LineWriters writers)
            throws IOException, InterruptedException {
        try {
            if (repeatedKeys == null || repeatedKeys.admits(line)) {
                writers.add(new LineWriters.PendingLine(line, recordIndex));
            } else {
                listener.onSuperseded();
            }
        } catch (ProblemException e) {
            onRejectedLine(recordIndex, line, e);
        }
    }

    private void onRejectedLine(long recordIndex, ImportedLine line, ProblemException problem) {
        if (skipsRejectedLines && problem.isNonRetryable() && !problem.isAccessDenied()) {
            listener.onRejected(line, String.valueOf(problem.getMessage()));
        } else {
            recordFailure(recordIndex, problem);
        }
    }

    private void recordFailure(long recordIndex, RuntimeException cause) {
        failure.accumulateAndGet(new LineFailure(recordIndex, cause), LineFailure::first);
    }

    /**
     * Lines before a failed one are still stored, so that the earliest failure is the one reported.
     */
    private boolean shouldStore(long recordIndex) {
        LineFailure failed = failure.get();
        return failed == null || recordIndex < failed.recordIndex();
    }

    private void store(
            BatchImport batches,
            List<LineWriters.PendingLine> group,
            Map<String, String> writeContexts) {
        List<LineWriters.PendingLine> remaining =
                group.stream().filter(pending -> shouldStore(pending.recordIndex())).toList();
        try {
            remaining = batches.store(remaining, writeContexts);
        } catch (RuntimeException e) {
            outcomes.onFailure(remaining.getFirst(), e);
        }
        for (LineWriters.PendingLine pending : remaining) {
            try {
                if (shouldStore(pending.recordIndex())) {
                    outcomes.onDone(pending, pending.line().store(target, writeContexts));
                }
            } catch (RuntimeException e) {
                outcomes.onFailure(pending, e);
            }
        }
    }

    /** Passes the outcome of each line on to the listener, or records it as the failure. */
    private final class Outcomes implements BatchImport.OutcomeListener {

        @Override
        public void onDone(LineWriters.PendingLine pending, boolean wasWritten) {
            listener.onDone(pending.line(), wasWritten);
        }

        @Override
        public void onFailure(LineWriters.PendingLine pending, RuntimeException cause) {
            long number = pending.line().lineNumber();
            switch (cause) {
                case ImportedLine.ValueKeptException _ -> listener.onKept(pending.line());
                case ProblemException e ->
                        onRejectedLine(pending.recordIndex(), pending.line(), e.atLine(number));
                case UnreachableException e ->
                        recordFailure(
                                pending.recordIndex(),
                                Thread.currentThread().isInterrupted()
                                        ? interrupted()
                                        : e.withSuffix(" (line " + number + ")"));
                default -> recordFailure(pending.recordIndex(), cause);
            }
        }
    }

    private ProblemException interrupted() {
        return new ProblemException("interrupted: not all lines of " + file + " were stored");
    }
}
