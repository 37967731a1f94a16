package coterie.cli.transfer;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.StrongOptions;
import coterie.cli.records.LookaheadReader;
import coterie.cli.records.RecordReader;
import coterie.config.FileProblem;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "import",
        description = {
            "Imports an export, JSON or CSV into a bucket or DynamoDB table.",
            "Each record replaces the value of its key. Unchanged values are not rewritten, so an"
                    + " interrupted import can be repeated."
        },
        footer = "coterie import people people.csv --key-field id",
        mixinStandardHelpOptions = true)
public final class ImportCommand implements Subcommand {

    /** The number of lines between progress messages. */
    private static final int PROGRESS_LINES = 1_000;

    private static final List<String> BUCKET_OPTIONS =
            List.of(
                    "--key-field",
                    "--strong",
                    "--n",
                    "--r",
                    "--w",
                    "--quorum",
                    "--context",
                    "--session",
                    "--timeout-ms");

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin private final ClientOptions.WriteQuorum writeQuorum = new ClientOptions.WriteQuorum();

    @Mixin private final ClientOptions.ReadQuorum readQuorum = new ClientOptions.ReadQuorum();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Option(
            names = "--key-field",
            paramLabel = "F",
            description =
                    "the field that contains the key, such as id or _id.$oid; the whole object is"
                            + " the value. Without this option, FILE must be the output of 'export'")
    private @Nullable String keyField;

    @Option(
            names = "--continue",
            description = "list rejected lines and continue, instead of stopping at the first")
    private boolean skipsRejectedLines;

    @Option(
            names = "--table",
            description =
                    "BUCKET is an existing DynamoDB table, and each FILE is a data file or the"
                            + " directory of a DynamoDB export, or the output of 'aws dynamodb scan'")
    private boolean isTable;

    @Parameters(index = "0", paramLabel = "BUCKET", description = "the bucket")
    private String bucket = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "FILE",
            description = "JSON or CSV, plain or compressed with gzip; - reads standard input")
    private List<String> files = new ArrayList<>();

    /** The file that is being read. */
    private String file = "";

    private final AtomicLong stored = new AtomicLong();
    private final AtomicLong unchanged = new AtomicLong();
    private final AtomicLong expired = new AtomicLong();
    private final AtomicLong rejected = new AtomicLong();
    private final AtomicLong progress = new AtomicLong();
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

    public ImportCommand() {}

    ImportCommand(boolean skipsRejectedLines) {
        this.skipsRejectedLines = skipsRejectedLines;
    }

    @Override
    public Integer call() {
        try {
            return isTable ? importTable() : importBucket();
        } catch (IOException e) {
            throw new ParameterException(
                    command.commandLine(), "cannot read " + file + ": " + FileProblem.reason(e), e);
        }
    }

    private int importTable() throws IOException {
        for (String option : BUCKET_OPTIONS) {
            if (command.commandLine().getParseResult().hasMatchedOption(option)) {
                throw new ParameterException(
                        command.commandLine(), option + " cannot be used with --table");
            }
        }
        List<TableExportFiles.ItemFile> itemFiles = new ArrayList<>();
        for (String argument : files) {
            file = argument;
            itemFiles.addAll(TableExportFiles.of(Path.of(argument)));
        }
        try (TableImport table =
                new TableImport(
                        new DynamoClient(client.client()),
                        bucket,
                        skipsRejectedLines,
                        TableImport.BACKOFF)) {
            for (TableExportFiles.ItemFile itemFile : itemFiles) {
                file = itemFile.path().toString();
                System.err.println("reading " + file);
                try (InputStream in = open()) {
                    table.importItems(in, itemFile);
                }
            }
            table.requireComplete();
            return table.hasRejections() ? 1 : 0;
        }
    }

    private int importBucket() throws IOException {
        if (files.size() > 1) {
            throw new ParameterException(
                    command.commandLine(), "only --table takes more than one FILE");
        }
        file = files.getFirst();
        ImportedLine.Target target =
                new ImportedLine.Target(
                        client.client(),
                        strong.keySpace(),
                        bucket,
                        consistency.headers(readQuorum),
                        consistency.headers(writeQuorum));
        try (InputStream in = open()) {
            int status = importFrom(in, target);
            if (status == 0 && progress.get() == 0) {
                System.err.println("coterie: warning: the input has no records");
            }
            return status;
        }
    }

    /** Stores all lines, and returns the exit status. */
    public int importFrom(InputStream in, ImportedLine.Target target) throws IOException {
        BatchImport batches = new BatchImport(target, new OutcomeCounter());
        try (LineWriters writers =
                new LineWriters(
                        (group, writeContexts) -> store(target, batches, group, writeContexts))) {
            storeAll(in, writers);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (Thread.interrupted()) {
            // After an interrupt, the writers discard their queued lines, so the import is
            // incomplete.
            recordFailure(Long.MAX_VALUE, interrupted());
        }
        LineFailure failed = failure.get();
        System.err.println(summary());
        if (failed != null) {
            throw failed.cause();
        }
        return rejected.get() == 0 ? 0 : 1;
    }

    /** Lines are parsed in order, so that the first invalid one is reported. */
    private void storeAll(InputStream in, LineWriters writers)
            throws IOException, InterruptedException {
        long recordIndex = 0;
        try {
            RecordReader records = RecordReader.of(new LookaheadReader(in), keyField);
            while (failure.get() == null) {
                recordIndex++;
                RecordReader.InputRecord record = next(records, recordIndex);
                if (record == null) {
                    return;
                }
                store(record, recordIndex, writers);
            }
        } catch (ProblemException e) {
            recordFailure(recordIndex, e);
        } catch (CharConversionException e) {
            ProblemException problem = new ProblemException("bad-line: " + e.getMessage());
            problem.initCause(e);
            recordFailure(recordIndex, problem);
        }
    }

    /**
     * Returns the next record, or null at the end. With {@code --continue}, skips unparsable
     * records.
     */
    private RecordReader.@Nullable InputRecord next(RecordReader records, long recordIndex)
            throws IOException {
        while (true) {
            try {
                return records.next();
            } catch (ProblemException e) {
                if (!skipsRejectedLines) {
                    throw e;
                }
                onRejectedLine(
                        recordIndex,
                        e,
                        "; skipped to the end of line " + records.skipInvalidRecord());
            }
        }
    }

    private void store(RecordReader.InputRecord record, long recordIndex, LineWriters writers)
            throws InterruptedException {
        try {
            ImportedLine line = ImportedLine.read(record.json(), record.line(), keyField);
            writers.add(new LineWriters.PendingLine(line, recordIndex));
        } catch (ProblemException e) {
            onRejectedLine(recordIndex, e, "");
        }
    }

    private void onRejectedLine(long recordIndex, ProblemException problem, String suffix) {
        if (skipsRejectedLines && problem.isNonRetryable() && !problem.isAccessDenied()) {
            rejected.incrementAndGet();
            System.err.println("refused " + problem.getMessage() + suffix);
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
            ImportedLine.Target target,
            BatchImport batches,
            List<LineWriters.PendingLine> group,
            Map<String, String> writeContexts) {
        OutcomeCounter outcomes = new OutcomeCounter();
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

    /** Counts the outcome of each line. */
    private final class OutcomeCounter implements BatchImport.OutcomeListener {

        @Override
        public void onDone(LineWriters.PendingLine pending, boolean wasWritten) {
            (pending.line().hasExpired() ? expired : wasWritten ? stored : unchanged)
                    .incrementAndGet();
            long done = progress.incrementAndGet();
            if (done % PROGRESS_LINES == 0) {
                System.err.println("imported " + done + " so far");
            }
        }

        @Override
        public void onFailure(LineWriters.PendingLine pending, RuntimeException cause) {
            long number = pending.line().lineNumber();
            switch (cause) {
                case ProblemException e ->
                        onRejectedLine(pending.recordIndex(), e.atLine(number), "");
                case UnreachableException e ->
                        ImportCommand.this.recordFailure(
                                pending.recordIndex(),
                                Thread.currentThread().isInterrupted()
                                        ? interrupted()
                                        : new UnreachableException(
                                                e.getMessage() + " (line " + number + ")", e));
                default -> ImportCommand.this.recordFailure(pending.recordIndex(), cause);
            }
        }
    }

    private ProblemException interrupted() {
        return new ProblemException("interrupted: not all lines of " + file + " were stored");
    }

    private String summary() {
        return "imported "
                + (stored.get() + unchanged.get())
                + ": "
                + stored.get()
                + " stored, "
                + unchanged.get()
                + " unchanged"
                + (expired.get() == 0 ? "" : ", " + expired.get() + " expired")
                + (rejected.get() == 0 ? "" : ", " + rejected.get() + " refused");
    }

    private InputStream open() throws IOException {
        return file.equals("-") ? System.in : Files.newInputStream(Path.of(file));
    }
}
