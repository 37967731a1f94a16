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

    /** Between two words of progress. */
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

    @Mixin
    private final ClientOptions.Acknowledgements acknowledgements =
            new ClientOptions.Acknowledgements();

    @Mixin private final ClientOptions.Replies replies = new ClientOptions.Replies();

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
    private boolean mayContinue;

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
    private final AtomicReference<@Nullable Failed> failure = new AtomicReference<>();

    /**
     * A line that could not be stored.
     *
     * @param place its position among the records of the file
     */
    private record Failed(long place, RuntimeException cause) {

        static @Nullable Failed first(@Nullable Failed one, @Nullable Failed other) {
            return one == null || (other != null && other.place < one.place) ? other : one;
        }
    }

    public ImportCommand() {}

    ImportCommand(boolean mayContinue) {
        this.mayContinue = mayContinue;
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
        for (String given : files) {
            file = given;
            itemFiles.addAll(TableExportFiles.of(Path.of(given)));
        }
        try (TableImport table =
                new TableImport(
                        new DynamoClient(client.client()),
                        bucket,
                        mayContinue,
                        TableImport.BACKOFF)) {
            for (TableExportFiles.ItemFile data : itemFiles) {
                file = data.path().toString();
                System.err.println("reading " + file);
                try (InputStream in = open()) {
                    table.read(in, data);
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
                        strong.space(),
                        bucket,
                        consistency.headers(replies),
                        consistency.headers(acknowledgements));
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
        BatchImport batches = new BatchImport(target, new Tally());
        try (LineWriters writers =
                new LineWriters((group, written) -> store(target, batches, group, written))) {
            storeAll(in, writers);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (Thread.interrupted()) {
            // The writers drop the lines that they have not begun.
            failed(Long.MAX_VALUE, interrupted());
        }
        Failed failed = failure.get();
        System.err.println(summary());
        if (failed != null) {
            throw failed.cause();
        }
        return rejected.get() == 0 ? 0 : 1;
    }

    /** Lines are read in order, so that of several bad ones the first is named. */
    private void storeAll(InputStream in, LineWriters writers)
            throws IOException, InterruptedException {
        long place = 0;
        try {
            RecordReader records = RecordReader.of(new LookaheadReader(in), keyField);
            while (failure.get() == null) {
                place++;
                RecordReader.Found found = next(records, place);
                if (found == null) {
                    return;
                }
                store(found, place, writers);
            }
        } catch (ProblemException e) {
            failed(place, e);
        } catch (CharConversionException e) {
            ProblemException problem = new ProblemException("bad-line: " + e.getMessage());
            problem.initCause(e);
            failed(place, problem);
        }
    }

    /** The next record that can be made out, or null behind the last one. */
    private RecordReader.@Nullable Found next(RecordReader records, long place) throws IOException {
        while (true) {
            try {
                return records.next();
            } catch (ProblemException e) {
                if (!mayContinue) {
                    throw e;
                }
                rejected(place, e, "; skipped to the end of line " + records.passOver());
            }
        }
    }

    private void store(RecordReader.Found found, long place, LineWriters writers)
            throws InterruptedException {
        try {
            ImportedLine line = ImportedLine.read(found.json(), found.line(), keyField);
            writers.add(new LineWriters.Pending(line, place));
        } catch (ProblemException e) {
            rejected(place, e, "");
        }
    }

    private void rejected(long place, ProblemException problem, String besides) {
        if (mayContinue && problem.isRejection() && !problem.isAccessDenied()) {
            rejected.incrementAndGet();
            System.err.println("refused " + problem.getMessage() + besides);
        } else {
            failed(place, problem);
        }
    }

    private void failed(long place, RuntimeException cause) {
        failure.accumulateAndGet(new Failed(place, cause), Failed::first);
    }

    /** Lines before one that failed go on, so that the first that fails is the one named. */
    private boolean isWanted(long place) {
        Failed failed = failure.get();
        return failed == null || place < failed.place();
    }

    private void store(
            ImportedLine.Target target,
            BatchImport batches,
            List<LineWriters.Pending> group,
            Map<String, String> written) {
        Tally tally = new Tally();
        List<LineWriters.Pending> left =
                group.stream().filter(pending -> isWanted(pending.place())).toList();
        try {
            left = batches.store(left, written);
        } catch (RuntimeException e) {
            tally.failed(left.getFirst(), e);
        }
        for (LineWriters.Pending pending : left) {
            try {
                if (isWanted(pending.place())) {
                    tally.done(pending, pending.line().store(target, written));
                }
            } catch (RuntimeException e) {
                tally.failed(pending, e);
            }
        }
    }

    /** Counts the outcome of each line. */
    private final class Tally implements BatchImport.Progress {

        @Override
        public void done(LineWriters.Pending pending, boolean wasWritten) {
            (pending.line().hasExpired() ? expired : wasWritten ? stored : unchanged)
                    .incrementAndGet();
            long done = progress.incrementAndGet();
            if (done % PROGRESS_LINES == 0) {
                System.err.println("imported " + done + " so far");
            }
        }

        @Override
        public void failed(LineWriters.Pending pending, RuntimeException cause) {
            long number = pending.line().number();
            switch (cause) {
                case ProblemException e -> rejected(pending.place(), e.in(number), "");
                case UnreachableException e ->
                        ImportCommand.this.failed(
                                pending.place(),
                                Thread.currentThread().isInterrupted()
                                        ? interrupted()
                                        : new UnreachableException(
                                                e.getMessage() + " (line " + number + ")", e));
                default -> ImportCommand.this.failed(pending.place(), cause);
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
