package coterie.cli.transfer;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.Retries;
import coterie.cli.api.UnreachableException;
import coterie.cli.options.KeyPages;
import coterie.cli.records.BatchClient;
import coterie.cli.records.ExportLine;
import coterie.cli.records.ResponseLines;
import coterie.client.BlockingCoterie;
import coterie.http.protocol.PercentEncoding;
import coterie.ring.Key;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.commons.io.IOUtils;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Copies the pages in which a node exports the ordinary keys of a bucket. */
final class OrdinaryExport {

    private static final int MIN_PAGE_KEYS = 400;
    private static final int MAX_PAGE_KEYS = 4_000;

    /** A node lists the values of a page of this size, and must read further ones separately. */
    private static final long PAGE_BYTES = 2_500_000;

    /** A page after an interruption is this many times shorter. */
    private static final int REDUCTION = 8;

    private static final byte[] RESULT_PREFIX = "{\"status\"".getBytes(StandardCharsets.UTF_8);

    private final ApiClient api;
    private final KeyPages pages;
    private final Map<String, String> headers;
    private final Runnable onPartial;
    private final ExportOutput out;
    private final Retries retries = new Retries(Retries.BACKOFF);
    private long lineCount;
    private long lineBytes;

    /** Below the maximum after an interruption. */
    private int limit = MAX_PAGE_KEYS;

    private @Nullable String after;

    /** The last line that has been handled, if {@link #after} is not its key yet. */
    private byte @Nullable [] lastLine;

    private @Nullable CompletableFuture<Page> nextPage;

    private record Page(JsonNode head, ResponseLines lines) implements Closeable {
        @Override
        public void close() throws IOException {
            lines.close();
        }
    }

    /**
     * @param onPartial runs before anything is written that may lack an acknowledged write
     */
    OrdinaryExport(
            ApiClient api,
            KeyPages pages,
            Map<String, String> headers,
            Runnable onPartial,
            ExportOutput out) {
        this.api = api;
        this.pages = pages;
        this.headers = headers;
        this.onPartial = onPartial;
        this.out = out;
        this.after = out.after();
    }

    static String path(String bucket) {
        return KeySpacePath.ORDINARY.path(bucket).replaceFirst("/kv/", "/kv-export/");
    }

    void run() {
        for (boolean hasMore = true; hasMore; ) {
            try {
                hasMore = copyPage();
                limit = Math.min(2 * limit, MAX_PAGE_KEYS);
            } catch (IOException e) {
                onInterrupted(ProblemException.badResponse(String.valueOf(e.getMessage()), e));
            } catch (RequestException e) {
                onInterrupted(e);
            }
        }
    }

    /** Returns whether another page follows. */
    private boolean copyPage() throws IOException {
        CompletableFuture<Page> requested = nextPage == null ? request(after) : nextPage;
        nextPage = null;
        try (Page page = BlockingCoterie.await(requested)) {
            JsonNode head = page.head();
            String next = head.hasNonNull("next") ? head.get("next").asString() : null;
            // The nodes work on the next page meanwhile, unless they have lacked the memory.
            nextPage = next != null && limit == MAX_PAGE_KEYS ? request(next) : null;
            pages.warning().check(head);
            // With all replicas, a partial page can only have too many keys.
            if (head.path("partial").asBoolean() && head.has("missingReplicas")) {
                onPartial.run();
            }
            for (int count = head.path("count").asInt(); count > 0; count--) {
                copy(page.lines().next());
            }
            page.lines().readEnd();
            advance();
            after = next == null ? after : next;
            out.onPage().accept(after);
            return next != null;
        }
    }

    private void copy(byte[] line) throws IOException {
        int length = RESULT_PREFIX.length;
        if (Arrays.mismatch(line, RESULT_PREFIX) != length) {
            out.lines().accept(line);
        } else {
            BatchClient.Result result = BatchClient.parse(line);
            if (!result.isFound() && result.status() != 404) {
                throw result.problem();
            }
            if (result.isPartial()) {
                onPartial.run();
            }
            if (result.isFound()) {
                out.lines().accept(result.document());
            } else {
                byte[] key = PercentEncoding.decode(ExportLine.keyOf(line));
                out.onDeleted().accept(Key.of(pages.bucket(), key));
            }
        }
        lastLine = line;
        lineCount++;
        lineBytes += line.length;
    }

    /** Returns whether any key has been handled since the last call. */
    private boolean advance() {
        byte[] line = lastLine;
        lastLine = null;
        after = line == null ? after : ExportLine.keyOf(line);
        return line != null;
    }

    /**
     * Continues with shorter pages after the last line. A node drops a response that stays unread
     * because the output is slow, and rejects large values if it holds too many.
     */
    private void onInterrupted(RequestException cause) {
        if (nextPage != null) {
            var _ = nextPage.thenAccept(IOUtils::closeQuietly);
            nextPage = null;
        }
        boolean mayPass =
                cause.isOverload()
                        || cause instanceof UnreachableException
                        || cause.getCause() instanceof IOException;
        if (!mayPass || (!advance() && limit == 1)) {
            throw cause instanceof ProblemException problem && problem.hasCode("not-found")
                    ? cause.withSuffix("\nThis export needs a node of version 0.11 or later.")
                    : cause;
        }
        limit = Math.max(1, limit / REDUCTION);
    }

    private CompletableFuture<Page> request(@Nullable String position) {
        int keys =
                Math.clamp(
                        PAGE_BYTES * lineCount / Math.max(1, lineBytes),
                        MIN_PAGE_KEYS,
                        MAX_PAGE_KEYS);
        String target = pages.target(path(pages.bucket()), Math.min(limit, keys), position);
        // Once a page cannot become shorter, only waiting helps against overload.
        boolean isShortest = limit == 1;
        return CompletableFuture.supplyAsync(
                () -> retries.run(() -> open(target), "", e -> isShortest && e.isOverload()),
                Thread::startVirtualThread);
    }

    private Page open(String target) {
        ResponseLines lines = new ResponseLines(api.stream("GET", target, headers, new byte[0]));
        try {
            JsonNode head = ResponseJson.parse(lines.next());
            if (!head.path("count").isInt()) {
                throw ProblemException.badResponse("the response is not a page of an export", null);
            }
            return new Page(head, lines);
        } catch (IOException e) {
            IOUtils.closeQuietly(lines);
            throw ProblemException.badResponse(String.valueOf(e.getMessage()), e);
        }
    }
}
