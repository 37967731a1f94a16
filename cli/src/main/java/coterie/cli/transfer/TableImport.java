package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.ResponseJson;
import coterie.cli.records.JsonRecordReader;
import coterie.cli.records.LookaheadReader;
import coterie.cli.records.RecordReader;
import coterie.cluster.environment.Backoff;
import coterie.http.protocol.Json;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/** Writes the items of a DynamoDB export or scan to a table, in concurrent batches. */
public final class TableImport implements AutoCloseable {

    /** A batch fails after this many consecutive attempts that store none of its items. */
    static final int MAX_ATTEMPTS = 10;

    public static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(50).toNanos(), Duration.ofSeconds(5).toNanos());

    private static final int WRITERS = 8;
    private static final int MAX_BATCH_ITEMS = 25;

    /** Keeps a batch below the default body limit of common proxies. */
    private static final int MAX_BATCH_BYTES = 512 * 1024;

    private static final int PROGRESS_ITEMS = 10_000;

    private static final String EXPECTED_FORMATS =
            "DynamoDB JSON: {\"Item\":{...}} as in a full export,"
                    + " or {\"Items\":[...]} as from 'aws dynamodb scan --output json'";

    private final DynamoClient client;
    private final String table;
    private final boolean skipsRejectedLines;
    private final Backoff backoff;
    private final Consumer<String> totals;
    private final ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
    private final Queue<CompletableFuture<Void>> inFlight = new ArrayDeque<>();
    private final AtomicLong stored = new AtomicLong();
    private final AtomicLong rejected = new AtomicLong();
    private final List<String> incompleteInputErrors = new ArrayList<>();
    private boolean hasInput;
    private boolean hasMorePages;
    private Consumer<JsonNode> onStored = _ -> {};
    private @Nullable Consumer<JsonNode> itemWriter;

    TableImport(DynamoClient client, String table, boolean skipsRejectedLines, Backoff backoff) {
        this(client, table, skipsRejectedLines, backoff, System.err::println);
    }

    /**
     * Fails unless the table exists.
     *
     * @param totals receives the messages that count the imported items
     */
    public TableImport(
            DynamoClient client,
            String table,
            boolean skipsRejectedLines,
            Backoff backoff,
            Consumer<String> totals) {
        this.totals = totals;
        this.client = client;
        this.table = table;
        this.skipsRejectedLines = skipsRejectedLines;
        this.backoff = backoff;
        client.call("DescribeTable", DynamoClient.object().put("TableName", table));
    }

    /** Returns when all items of the file are stored. */
    void importItems(InputStream in, TableExportFiles.ItemFile file) throws IOException {
        long before = stored.get() + rejected.get();
        BufferedInputStream buffered = new BufferedInputStream(in);
        buffered.mark(1);
        hasInput |= buffered.read() >= 0 || file.itemCount().isPresent();
        buffered.reset();
        importItems(buffered);
        long items = stored.get() + rejected.get() - before;
        long expected = file.itemCount().orElse(items);
        if (items != expected) {
            incompleteInputErrors.add(
                    "%s has %s items, but the manifest lists %s; download it again"
                            .formatted(file.path(), items, expected));
        }
    }

    /** Fails if the files that were read are known to lack items. */
    void requireComplete() {
        if (!hasInput) {
            incompleteInputErrors.add("the input is empty; expected " + EXPECTED_FORMATS);
        }
        if (hasMorePages) {
            incompleteInputErrors.add(
                    "the scan has more pages, because its last one has a LastEvaluatedKey or NextToken;"
                            + " give all pages in order, or scan without --max-items, --limit and --no-paginate");
        }
        if (!incompleteInputErrors.isEmpty()) {
            throw new ProblemException("incomplete: " + String.join("\n", incompleteInputErrors));
        }
    }

    private void onPageEnd(Set<String> fields) {
        hasMorePages = fields.contains("LastEvaluatedKey") || fields.contains("NextToken");
    }

    public void importItems(InputStream in) throws IOException {
        List<RecordReader.InputRecord> batch = new ArrayList<>();
        try {
            JsonRecordReader records =
                    new JsonRecordReader(
                            new LookaheadReader(in),
                            new JsonRecordReader.Envelope(
                                    "Items", EXPECTED_FORMATS, this::onPageEnd));
            long bytes = 0;
            for (RecordReader.InputRecord line = next(records);
                    line != null;
                    line = next(records)) {
                if (batch.size() == (itemWriter == null ? MAX_BATCH_ITEMS : 1)
                        || bytes + line.json().length > MAX_BATCH_BYTES) {
                    submit(batch);
                    bytes = 0;
                }
                batch.add(records.isInEnvelope() ? wrapInItemField(line) : line);
                bytes += line.json().length;
            }
        } finally {
            // The lines before an unreadable one are stored too.
            submit(batch);
            awaitInFlightAtMost(0);
        }
    }

    private static RecordReader.InputRecord wrapInItemField(RecordReader.InputRecord item) {
        String json = "{\"Item\":" + new String(item.json(), UTF_8) + "}";
        return new RecordReader.InputRecord(item.line(), json.getBytes(UTF_8));
    }

    /** Passes each item to the listener once its batch is stored. Calls are concurrent. */
    public void onStored(Consumer<JsonNode> listener) {
        onStored = listener;
    }

    /** Passes each item to the writer instead of storing batches. Calls are concurrent. */
    public void writeEachWith(Consumer<JsonNode> writer) {
        itemWriter = writer;
    }

    public long storedCount() {
        return stored.get();
    }

    boolean hasRejections() {
        return rejected.get() > 0;
    }

    private RecordReader.@Nullable InputRecord next(RecordReader records) throws IOException {
        while (true) {
            try {
                return records.next();
            } catch (ProblemException e) {
                reject(e);
                records.skipInvalidRecord();
            }
        }
    }

    private void submit(List<RecordReader.InputRecord> batch) {
        if (!batch.isEmpty()) {
            List<RecordReader.InputRecord> lines = List.copyOf(batch);
            batch.clear();
            awaitInFlightAtMost(WRITERS - 1);
            inFlight.add(CompletableFuture.runAsync(() -> store(lines), writers));
        }
    }

    /** Waits in order, so that the first bad line is the one reported. */
    private void awaitInFlightAtMost(int batches) {
        try {
            while (inFlight.size() > batches) {
                inFlight.remove().join();
            }
        } catch (CompletionException e) {
            inFlight.clear();
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    private void store(List<RecordReader.InputRecord> lines) {
        try {
            ArrayNode requests = DynamoClient.object().arrayNode();
            lines.forEach(line -> requests.addObject().set("PutRequest", putRequest(line)));
            if (itemWriter == null) {
                write(requests);
                requests.forEach(request -> onStored.accept(request.at("/PutRequest/Item")));
            } else {
                itemWriter.accept(requests.at("/0/PutRequest/Item"));
                recordStored(1);
            }
        } catch (ProblemException e) {
            if (!String.valueOf(e.getMessage())
                    .matches("(?s)(bad-line|Validation|Serialization|Request\\w*TooLarge).*")) {
                throw e;
            }
            if (lines.size() == 1) {
                reject(e.atLine(lines.getFirst().line()));
            } else {
                // One invalid item fails its whole batch, and the error does not say which.
                lines.forEach(line -> store(List.of(line)));
            }
        }
    }

    private static JsonNode putRequest(RecordReader.InputRecord line) {
        JsonNode json;
        try {
            json = ResponseJson.MAPPER.readTree(line.json());
        } catch (JacksonException e) {
            throw new ProblemException("bad-line: " + Json.reason(e), e);
        }
        if (json.size() != 1 || !json.has("Item")) {
            throw new ProblemException("bad-line: expected " + EXPECTED_FORMATS);
        }
        return json;
    }

    /** Puts are idempotent, so they are also retried after an unknown outcome. */
    private void write(JsonNode requests) {
        JsonNode remaining = requests;
        int failures = 0;
        while (true) {
            RuntimeException failure;
            try {
                JsonNode request =
                        DynamoClient.object()
                                .set("RequestItems", DynamoClient.object().set(table, remaining));
                JsonNode unprocessed =
                        client.call("BatchWriteItem", request).path("UnprocessedItems").path(table);
                recordStored(remaining.size() - unprocessed.size());
                if (unprocessed.isEmpty()) {
                    return;
                }
                failures = unprocessed.size() < remaining.size() ? 0 : failures;
                remaining = unprocessed;
                failure =
                        new ProblemException(
                                "overloaded: " + remaining.size() + " items remained unprocessed");
            } catch (RequestException e) {
                if (e.isNonRetryable()) {
                    throw e;
                }
                failure = e;
            }
            if (++failures == MAX_ATTEMPTS) {
                throw failure;
            }
            LockSupport.parkNanos(
                    backoff.jitteredDelayNanos(failures - 1, ThreadLocalRandom.current()));
        }
    }

    private void recordStored(int items) {
        long total = stored.addAndGet(items);
        if (total % PROGRESS_ITEMS < items) {
            totals.accept("imported " + total + " so far");
        }
    }

    private void reject(ProblemException problem) {
        if (!skipsRejectedLines) {
            throw problem;
        }
        rejected.incrementAndGet();
        System.err.println("rejected " + problem.getMessage());
    }

    /** Waits for the writers, and prints the totals. */
    @Override
    public void close() {
        writers.close();
        totals.accept(
                "imported "
                        + stored
                        + " items"
                        + (hasRejections() ? ", rejected " + rejected : ""));
    }
}
