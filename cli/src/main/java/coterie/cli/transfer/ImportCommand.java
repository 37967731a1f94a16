package coterie.cli.transfer;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.Retries;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.RemovedOption;
import coterie.cli.options.StrongOptions;
import coterie.cli.records.RecordFormat;
import coterie.cli.transfer.lines.BucketImport;
import coterie.cli.transfer.lines.ImportTarget;
import coterie.cli.transfer.lines.ImportedLine;
import coterie.cli.transfer.lines.RepeatedKeys;
import coterie.cli.transfer.lines.RereadableInput;
import coterie.cli.transfer.lines.ScratchFile;
import coterie.config.FileProblem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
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
        modelTransformer = RemovedOption.Context.class,
        mixinStandardHelpOptions = true)
public final class ImportCommand implements Subcommand {

    /** The number of lines between progress messages. */
    private static final int PROGRESS_LINES = 1_000;

    private static final List<String> BUCKET_OPTIONS =
            List.of(
                    "--key-field",
                    "--expires-field",
                    "--cqlsh",
                    "--last-wins",
                    "--work",
                    "--only-missing",
                    "--strong",
                    "--n",
                    "--r",
                    "--w",
                    "--quorum",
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
                            + " the value. Repeat it to join several fields with /. Without this"
                            + " option, FILE must be the output of 'export'")
    private List<String> keyFields = new ArrayList<>();

    @Option(
            names = "--expires-field",
            paramLabel = "F",
            description =
                    "with --key-field: the field that contains the time at which a record expires,"
                            + " in RFC 3339 or as a Unix time")
    private @Nullable String expiryField;

    @Option(
            names = "--cqlsh",
            description =
                    "with --key-field: FILE is from cqlsh's COPY TO with ESCAPE = '\"'; restore its"
                            + " backslashes and line breaks")
    private boolean isFromCqlsh;

    @Option(
            names = "--last-wins",
            description =
                    "import the last record of each key, instead of failing if a key has different"
                            + " values")
    private boolean lastWins;

    @Option(
            names = "--work",
            paramLabel = "DIR",
            description =
                    "the directory for temporary files: the sorted keys, and a copy of standard"
                            + " input (default: /var/tmp or Java's temporary directory)")
    private @Nullable Path work;

    @Option(
            names = "--continue",
            description = "list rejected lines and continue, instead of stopping at the first")
    private boolean skipsRejectedLines;

    @Option(
            names = "--only-missing",
            description =
                    "add only the keys that have no value, including deleted ones; list those"
                            + " that keep another value")
    private boolean addsOnlyMissing;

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
    private final AtomicLong kept = new AtomicLong();
    private final AtomicLong superseded = new AtomicLong();
    private final AtomicLong rejected = new AtomicLong();
    private final AtomicLong progress = new AtomicLong();

    public ImportCommand() {}

    ImportCommand(boolean skipsRejectedLines) {
        this.skipsRejectedLines = skipsRejectedLines;
    }

    @Override
    public Integer call() {
        try {
            return isTable ? importTable() : importBucket();
        } catch (IOException e) {
            throw new UsageException("cannot read " + file + ": " + FileProblem.reason(e), e);
        }
    }

    private int importTable() throws IOException {
        StrongOptions.rejectOptions(command, BUCKET_OPTIONS, "cannot be used with --table");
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
            throw new UsageException("only --table takes more than one FILE");
        }
        if (keyFields.isEmpty()) {
            StrongOptions.rejectOptions(
                    command, List.of("--expires-field", "--cqlsh"), "requires --key-field");
        }
        file = files.getFirst();
        Map<String, String> headers = new LinkedHashMap<>(consistency.headers(readQuorum));
        headers.putAll(consistency.headers(writeQuorum));
        ImportTarget target =
                new ImportTarget(
                        client.client().withRetries(new Retries(Retries.BACKOFF)),
                        strong.keySpace(),
                        bucket,
                        headers,
                        addsOnlyMissing);
        if (addsOnlyMissing) {
            System.err.println(
                    "coterie: warning: keys that were deleted count as missing, and come back");
        }
        int status = checkAndImport(target);
        if (status == 0 && progress.get() == 0) {
            System.err.println("coterie: warning: the input has no records");
        }
        return status;
    }

    /** Reads the input twice, so that a repeated key is found before anything is written. */
    private int checkAndImport(ImportTarget target) throws IOException {
        Path directory = work == null ? ScratchFile.defaultDirectory() : work;
        boolean isPipe = file.equals("-") || !Files.isRegularFile(Path.of(file));
        try (InputStream in = open();
                RereadableInput copy = new RereadableInput(directory);
                RepeatedKeys keys = new RepeatedKeys(directory, target.space(), lastWins)) {
            // A stream may be endless if each record replaces the previous one of its key. With
            // last-write-wins, a delayed attempt of the previous one could get the later timestamp.
            if (isPipe && lastWins && !addsOnlyMissing && !target.lastWriteWins()) {
                return importFrom(in, target);
            }
            BucketImport lines = newImport(target);
            if (isPipe) {
                copy.copy(in);
            }
            RepeatedKeys.Conflicts conflicts = lines.check(isPipe ? copy.read() : in, keys);
            if (conflicts.count() > 0 && !skipsRejectedLines) {
                throw conflictError(conflicts);
            }
            try (InputStream again = isPipe ? copy.read() : open()) {
                return store(lines, again);
            }
        }
    }

    private ProblemException conflictError(RepeatedKeys.Conflicts conflicts) {
        return new ProblemException(
                conflicts.first()
                        + "; nothing was imported\n"
                        + (conflicts.count() == 1
                                ? ""
                                : conflicts.count()
                                        + " records differ from the first of their key. ")
                        + (keyFields.isEmpty()
                                ? ""
                                : "If the key has more fields, add a --key-field for each. ")
                        + "To keep the last record of each key, use --last-wins.");
    }

    /** Stores all lines without looking for repeated keys, and returns the exit status. */
    public int importFrom(InputStream in, ImportTarget target) throws IOException {
        return store(newImport(target), in);
    }

    private BucketImport newImport(ImportTarget target) {
        return new BucketImport(
                target,
                new RecordFormat(keyFields, expiryField, isFromCqlsh),
                skipsRejectedLines,
                new OutcomeCounter());
    }

    private int store(BucketImport lines, InputStream in) throws IOException {
        lines.storeAll(in, file);
        System.err.println(summary());
        try {
            lines.requireNoFailure();
        } catch (RequestException e) {
            throw e.isTransient() ? e.withSuffix(Retries.RESUME_ADVICE) : e;
        }
        return rejected.get() == 0 ? 0 : 1;
    }

    /** Counts the outcome of each line. */
    private final class OutcomeCounter implements BucketImport.Listener {

        @Override
        public void onDone(ImportedLine line, boolean wasWritten) {
            (line.hasExpired() ? expired : wasWritten ? stored : unchanged).incrementAndGet();
            long done = progress.incrementAndGet();
            if (done % PROGRESS_LINES == 0) {
                System.err.println("imported " + done + " so far");
            }
        }

        @Override
        public void onRejected(@Nullable ImportedLine line, String reason) {
            rejected.incrementAndGet();
            System.err.println("refused " + reason);
        }

        @Override
        public void onSuperseded() {
            superseded.incrementAndGet();
        }

        @Override
        public void onKept(ImportedLine line) {
            kept.incrementAndGet();
            progress.incrementAndGet();
            System.err.println("skipped line " + line.lineNumber() + ": its key has another value");
        }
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
                + (kept.get() == 0 ? "" : ", " + kept.get() + " skipped")
                + (superseded.get() == 0 ? "" : ", " + superseded.get() + " superseded")
                + (rejected.get() == 0 ? "" : ", " + rejected.get() + " refused");
    }

    private InputStream open() throws IOException {
        return file.equals("-") ? System.in : Files.newInputStream(Path.of(file));
    }
}
