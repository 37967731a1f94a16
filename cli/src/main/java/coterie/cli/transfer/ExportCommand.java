package coterie.cli.transfer;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.Regions;
import coterie.cli.api.RequestException;
import coterie.cli.api.UnreachableException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.CoverageWarning;
import coterie.cli.options.KeyPages;
import coterie.cli.options.StrongOptions;
import coterie.cli.output.StandardOutput;
import coterie.cli.records.BatchClient;
import coterie.cli.records.ExportLine;
import coterie.cli.records.StrongKeyExport;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.ProblemCode;
import coterie.ring.Key;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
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

    /**
     * Only the value that is being printed is held in memory; the other responses wait at the node.
     */
    private static final int CONCURRENT_READS = 8;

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
        AtomicLong listed = new AtomicLong();
        AtomicLong deleted = new AtomicLong();
        try (StandardOutput console = new StandardOutput()) {
            export(
                    reader,
                    space,
                    pages,
                    readQuorum.r(),
                    readQuorum.r() == null,
                    this::onPartialRead,
                    timeout.headers(),
                    new Output(
                            console::write,
                            null,
                            keys -> listed.addAndGet(keys.size()),
                            _ -> deleted.incrementAndGet()));
        }
        if (deleted.get() > 0) {
            System.err.println(
                    "coterie: warning: listed keys that had no value when they were read: "
                            + deleted);
        }
        return listed.get() - deleted.get();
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

    /**
     * The destination of a bucket's exported lines.
     *
     * @param after the key after which the export starts, or null
     * @param onPage receives the keys of each page after its lines are written
     * @param onDeleted receives each listed key that has no value
     */
    record Output(
            Consumer<byte[]> bytes,
            @Nullable String after,
            Consumer<List<String>> onPage,
            Consumer<Key> onDeleted) {}

    /**
     * @param r null to overlap the bucket's writes
     * @param triesAllPrimaries whether reads use {@code r} only once a replica is unavailable
     * @param onPartial runs before the result of a partial listing or read is written
     */
    static void export(
            ApiClient api,
            KeySpacePath space,
            KeyPages pages,
            @Nullable String r,
            boolean triesAllPrimaries,
            Runnable onPartial,
            Map<String, String> headers,
            Output out) {
        Map<String, String> listHeaders = headers;
        Map<String, String> readHeaders = new LinkedHashMap<>(headers);
        if (space == KeySpacePath.ORDINARY) {
            readHeaders.put("Accept", ApiClient.OBJECT_DOCUMENT_TYPE);
            ClientOptions.Consistency.putIfNotNull(readHeaders, "Coterie-R", r);
            if (r == null) {
                readHeaders.put(ApiClient.OVERLAP_HEADER, "true");
                // An export replaces nothing, so it need not fail for lack of a majority.
                ClientOptions.Consistency.putIfNotNull(
                        readHeaders,
                        "Coterie-R",
                        api.overlapBelowMajority(pages.bucket(), headers));
            }
            // List with the same R as the reads,
            // so that the listing misses no key that they would find.
            listHeaders = KeyPages.completeListing(headers, r);
        }
        // The listing's N of 1 makes it partial without any first primary. If writes need all
        // replicas, that alone has only the keys with their own N, and the warning is enough.
        boolean listsWithOwnN = listHeaders.containsKey("Coterie-N");
        if (listsWithOwnN) {
            // Otherwise a fallback, which lacks the key, could be the only replica that is read.
            readHeaders.put(ApiClient.OVERLAP_HEADER, "true");
        }
        try (ExecutorService readers = Executors.newFixedThreadPool(CONCURRENT_READS)) {
            Export export =
                    new Export(
                            api,
                            new BatchClient(api),
                            space,
                            pages.bucket(),
                            readHeaders,
                            triesAllPrimaries && space == KeySpacePath.ORDINARY,
                            onPartial,
                            pages.warning(),
                            readers,
                            out);
            pages.forEach(
                    api,
                    space,
                    listHeaders,
                    out.after(),
                    keys -> {
                        if (pages.mayLackKeys()
                                && !(listsWithOwnN
                                        && api.writesToAllReplicas(pages.bucket(), headers))) {
                            onPartial.run();
                        }
                        export.print(keys);
                    });
        }
    }

    private record Export(
            ApiClient api,
            BatchClient batches,
            KeySpacePath space,
            String bucket,
            Map<String, String> headers,
            boolean triesAllPrimaries,
            Runnable onPartial,
            CoverageWarning warning,
            ExecutorService readers,
            Output out) {

        /** A write with a lower N or W than the bucket's may be on one primary only. */
        private Map<String, String> readHeaders() {
            return triesAllPrimaries && !warning.isPrinted()
                    ? headersWith(Map.of("Coterie-R", "all"))
                    : headers;
        }

        private Map<String, String> headersWith(Map<String, String> overrides) {
            Map<String, String> all = new LinkedHashMap<>(headers);
            all.putAll(overrides);
            return all;
        }

        /**
         * Handles a listed key without a value. If the read found no delete either, it may have
         * skipped the first primary, which alone has the keys that were written with N = 1.
         */
        private void onNotFound(String listed, @Nullable String context) {
            if (context == null && space == KeySpacePath.ORDINARY) {
                ApiClient.ApiResponse first =
                        startRead(listed, headersWith(Map.of("Coterie-N", "1", "Coterie-R", "1")))
                                .get();
                if (first.status() <= 300) {
                    print(listed, first);
                    return;
                }
            }
            out.onDeleted().accept(Key.of(bucket, PercentEncoding.decode(listed)));
        }

        /** Prints the keys' documents in their order. */
        void print(List<String> keys) {
            int printed = space == KeySpacePath.ORDINARY ? printBatch(keys) : 0;
            printOneByOne(keys.subList(printed, keys.size()));
            out.onPage().accept(keys);
        }

        /** Returns how many of the keys are done. */
        private int printBatch(List<String> keys) {
            Iterator<String> listed = keys.iterator();
            return batches.read(
                    keys.stream().map(key -> BatchClient.encodeRead(bucket, key)).toList(),
                    readHeaders(),
                    result -> {
                        if (result.isPartial()) {
                            return false;
                        }
                        String key = listed.next();
                        if (result.isFound()) {
                            out.bytes().accept(result.document());
                            out.bytes().accept(new byte[] {'\n'});
                        } else if (result.status() == 404) {
                            onNotFound(key, result.context());
                        }
                        return result.isFound() || result.status() == 404;
                    });
        }

        private void printOneByOne(List<String> keys) {
            Queue<Future<Supplier<ApiClient.ApiResponse>>> inFlight = new ArrayDeque<>();
            int requested = 0;
            for (String key : keys) {
                while (requested < keys.size() && inFlight.size() < CONCURRENT_READS) {
                    String next = keys.get(requested++);
                    inFlight.add(readers.submit(() -> startRead(next)));
                }
                ApiClient.ApiResponse response = awaitResponse(key, inFlight.remove());
                if (response.status() == ProblemCode.OVERLOADED.status()) {
                    // This export's unread responses may be what exceeds the node's limit, so
                    // discard them first.
                    for (; !inFlight.isEmpty(); requested--) {
                        var _ = awaitResponse(key, inFlight.remove());
                    }
                    response = startRead(key).get();
                }
                if (triesAllPrimaries
                        && (response.isPartial() || response.isProblem("quorum-not-met"))) {
                    warning.print("not all replicas respond");
                    response = startRead(key).get();
                }
                if (response.isPartial()) {
                    onPartial.run();
                }
                print(key, response);
            }
        }

        private Supplier<ApiClient.ApiResponse> startRead(String key) {
            return startRead(key, readHeaders());
        }

        private Supplier<ApiClient.ApiResponse> startRead(String key, Map<String, String> headers) {
            byte[] bytes = PercentEncoding.decode(key);
            api.requireProxyPreservesKeyPath(bucket, bytes);
            return api.startRequest("GET", space.path(bucket, bytes), headers, null);
        }

        private ApiClient.ApiResponse awaitResponse(
                String key, Future<Supplier<ApiClient.ApiResponse>> inFlight) {
            Supplier<ApiClient.ApiResponse> response = result(inFlight);
            try {
                return response.get();
            } catch (UnreachableException e) {
                // The node drops a response that stays unread because the output is consumed
                // slowly. Read again.
                return startRead(key).get();
            }
        }

        /** A key that has been deleted meanwhile has no line. */
        private void print(String listed, ApiClient.ApiResponse response) {
            Key key = Key.of(bucket, PercentEncoding.decode(listed));
            if (response.isNotFoundFor(key)) {
                onNotFound(listed, response.context());
                return;
            }
            if (response.requireSuccessOrNotFound().status() == 404
                    || (space == KeySpacePath.ORDINARY
                            && !ExportLine.keyOf(response.body()).equals(listed))) {
                throw ApiClient.pathChangedError(key);
            }
            out.bytes()
                    .accept(
                            space == KeySpacePath.STRONG
                                    ? StrongKeyExport.toExportLine(bucket, key.bytes(), response)
                                    : ExportLine.fromDocument(response.body()));
            out.bytes().accept(new byte[] {'\n'});
        }
    }

    static <T extends @Nullable Object> T result(Future<T> future) {
        try {
            return future.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
