package coterie.cli.transfer;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.Regions;
import coterie.cli.api.RequestException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyPages;
import coterie.cli.options.StrongOptions;
import coterie.cli.output.StandardOutput;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "export",
        description = {
            "Prints all keys and values of a bucket, or all items of a table.",
            "Each key or item is one line of JSON, and strong keys follow the ordinary ones."
                    + " 'import' reads this format."
        },
        footer = "coterie export cities >cities.jsonl",
        mixinStandardHelpOptions = true)
public final class ExportCommand implements Subcommand {

    private static final String LOWER_R_ADVICE =
            "\nThe export is incomplete. A lower --r may succeed, but can miss keys.";

    private static final List<String> BUCKET_OPTIONS =
            List.of("--prefix", "--strong", "--r", "--quorum", "--timeout-ms", "--allow-missing");

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.ReadQuorum readQuorum = new ClientOptions.ReadQuorum();

    @Mixin private final ClientOptions.Timeout timeout = new ClientOptions.Timeout();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final KeyPages pages = new KeyPages();

    @Option(
            names = "--table",
            description =
                    "BUCKET is a DynamoDB table; print its items as DynamoDB JSON, which"
                            + " 'import --table' reads")
    private boolean isTable;

    @Option(names = "--quorum", paramLabel = "KIND", description = ClientOptions.QUORUM_HELP)
    private @Nullable String quorum;

    @Option(
            names = "--allow-missing",
            description =
                    "succeed with a warning if the strong keys have no majority, or if a region is"
                            + " unreachable, whose recent writes are then missing")
    private boolean allowsMissing;

    @Override
    public Integer call() {
        return isTable ? exportTable() : exportBucket();
    }

    private int exportTable() {
        StrongOptions.rejectOptions(command, BUCKET_OPTIONS, "cannot be used with --table");
        TableExport table =
                new TableExport(
                        new DynamoClient(client.client()), pages.bucket(), TableImport.BACKOFF);
        long items;
        try (StandardOutput console = new StandardOutput()) {
            items = table.writeTo(console::line);
        }
        System.err.println("exported " + items + " items");
        return 0;
    }

    private int exportBucket() {
        ApiClient api = client.client();
        boolean includesOrdinaryKeys = strong.keySpace() == KeySpacePath.ORDINARY;
        long printed = includesOrdinaryKeys ? printOrdinaryKeys(api) : 0;
        requireAllRegions();
        // A listing would enable strong keys in a cluster that does not use them.
        if (!includesOrdinaryKeys || api.hasStrongKeys()) {
            printed += printStrongKeys(api);
        }
        if (printed == 0 && !includesOrdinaryKeys) {
            reportOrdinaryKeys(api);
        }
        if (printed == 0 && new DynamoClient(api).isKnownTable(pages.bucket())) {
            throw new ProblemException(
                    "not-exported: '"
                            + pages.bucket()
                            + "' is a DynamoDB table; export it with --table");
        }
        return 0;
    }

    private long printOrdinaryKeys(ApiClient api) {
        ApiClient reader = readerOfOrdinaryKeys(api);
        try {
            return print(
                    quorum == null ? reader : reader.withHeader("Coterie-Quorum", quorum),
                    KeySpacePath.ORDINARY);
        } catch (ProblemException e) {
            throw e.hasCode("quorum-not-met") ? e.withSuffix(LOWER_R_ADVICE) : e;
        }
    }

    private long printStrongKeys(ApiClient api) {
        try {
            return print(api, KeySpacePath.STRONG);
        } catch (ProblemException e) {
            boolean isUnavailable =
                    e.hasCode("quorum-not-met")
                            || e.hasCode("not-ready")
                            || !pages.warning().missingRegions().isEmpty();
            if (allowsMissing && isUnavailable) {
                System.err.println(
                        "coterie: warning: the export lacks strong keys: " + e.getMessage());
                return 0;
            }
            throw e.withSuffix(
                    "\nThe export lacks strong keys, if the bucket has any."
                            + (isUnavailable ? " --allow-missing accepts this." : ""));
        }
    }

    /** Returns the number of lines. */
    private long print(ApiClient reader, KeySpacePath space) {
        AtomicLong printed = new AtomicLong();
        AtomicLong deleted = new AtomicLong();
        try (StandardOutput console = new StandardOutput()) {
            Consumer<byte[]> print =
                    line -> {
                        console.write(line);
                        printed.incrementAndGet();
                    };
            ExportOutput out =
                    new ExportOutput(print, null, _ -> {}, _ -> deleted.incrementAndGet());
            Map<String, String> headers = new LinkedHashMap<>(timeout.headers());
            if (space == KeySpacePath.STRONG) {
                new StrongExport(reader, pages, headers, out).run();
            } else {
                ClientOptions.Consistency.putIfNotNull(headers, "Coterie-R", readQuorum.r());
                new OrdinaryExport(reader, pages, headers, this::onPartialRead, out).run();
            }
        }
        if (deleted.get() > 0) {
            System.err.println(
                    "coterie: warning: listed keys that had no value when they were read: "
                            + deleted);
        }
        return printed.get();
    }

    private void requireAllRegions() {
        List<String> missingRegions = pages.warning().missingRegions();
        if (!missingRegions.isEmpty() && !allowsMissing) {
            throw new ProblemException(
                    "incomplete: the export lacks the recent writes of "
                            + String.join(", ", missingRegions)
                            + "; export the bucket there too. --allow-missing accepts this");
        }
    }

    private void onPartialRead() {
        if (readQuorum.r() == null) {
            throw partialReadError().withSuffix(LOWER_R_ADVICE);
        }
        pages.warning().print("too few replicas responded");
    }

    static ProblemException partialReadError() {
        return new ProblemException("incomplete: too few replicas responded to find every write");
    }

    private ApiClient readerOfOrdinaryKeys(ApiClient api) {
        // Any other loss in the bucket fails the export.
        api.membersWithLosses()
                .forEach(id ->
                        System.err.println(
                                "coterie: warning: "
                                        + id
                                        + " has lost data, which may include keys with a lower N than the bucket's"));
        Regions regions = new Regions(api.status());
        if (!regions.areSeveral()) {
            return api;
        }
        regions.unreachable().forEach(pages.warning()::addMissingRegion);
        if (regions.unreachable().isEmpty()) {
            if (!allowsMissing
                    && ("local".equalsIgnoreCase(quorum) || "sloppy".equalsIgnoreCase(quorum))) {
                throw new ProblemException(
                        "not-exported: --quorum "
                                + quorum
                                + " reads only this region, and can miss the recent"
                                + " writes of the others; omit it. --allow-missing accepts this");
            }
            // After a network partition, hints are still carrying writes between the regions.
            reportHints(api);
        }
        return regions.readerOfAllKeys(api);
    }

    static void reportHints(ApiClient api) {
        long hints = api.pendingHintCount();
        if (hints > 0) {
            System.err.println(
                    "coterie: warning: pending hints, whose writes are missing unless a primary has them: "
                            + hints);
        }
    }

    /** An empty result of {@code --strong} suggests that the option was a mistake. */
    private void reportOrdinaryKeys(ApiClient api) {
        AtomicLong count = new AtomicLong();
        try {
            pages.forEach(
                    api,
                    KeySpacePath.ORDINARY,
                    timeout.headers(),
                    keys -> count.addAndGet(keys.size()));
        } catch (RequestException _) {
            return; // The export itself is complete.
        }
        if (count.get() > 0) {
            System.err.println(
                    "coterie: warning: ordinary keys that were not exported: "
                            + count
                            + "; export them without --strong");
        }
    }
}
