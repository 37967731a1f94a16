package coterie.cli;

import coterie.http.PercentText;
import coterie.http.ProblemCode;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "export",
        description = {
            "Prints all keys of a bucket with their values.",
            "Each key is one line of JSON. 'import' reads this format."
        },
        footer = "coterie export cities >cities.jsonl",
        mixinStandardHelpOptions = true)
final class ExportCommand implements Subcommand {

    /** Reads under way at once. Of their values only the one that is printed is in memory. */
    private static final int CONCURRENT_READS = 8;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Replies replies = new ClientOptions.Replies();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final KeyPages pages = new KeyPages();

    @Override
    public Integer call() {
        try (Console console = new Console()) {
            export(
                    client.client(),
                    strong.space(),
                    pages,
                    replies.r(),
                    new Output(console::write, null, _ -> {}));
        }
        return 0;
    }

    /**
     * Where a bucket's lines go.
     *
     * @param after the key behind which they begin, or null
     * @param paged hears the keys of each page once its lines are written
     */
    record Output(Consumer<byte[]> bytes, @Nullable String after, Consumer<List<String>> paged) {}

    static void export(
            ApiClient api, KeySpace space, KeyPages pages, @Nullable String r, Output out) {
        Map<String, String> lists = new LinkedHashMap<>();
        Map<String, String> reads = new LinkedHashMap<>();
        if (space == KeySpace.ORDINARY) {

            reads.put("Accept", ApiClient.OBJECT_DOCUMENT);
            ClientOptions.Consistency.put(reads, "Coterie-R", r);
            // Keys are listed as completely as values are read.
            lists.put(
                    "Coterie-R", r != null ? r : api.properties(pages.bucket()).path("r").asText());
        }
        try (ExecutorService readers = Executors.newFixedThreadPool(CONCURRENT_READS)) {
            Export export = new Export(api, space, pages.bucket(), reads, readers, out);
            pages.forEach(api, space, lists, out.after(), export::print);
        }
    }

    private record Export(
            ApiClient api,
            KeySpace space,
            String bucket,
            Map<String, String> headers,
            ExecutorService readers,
            Output out) {

        /** Prints the keys' documents in their order. */
        void print(List<String> keys) {
            Queue<Future<Supplier<ApiClient.Answer>>> begun = new ArrayDeque<>();
            int asked = 0;
            for (String key : keys) {
                while (asked < keys.size() && begun.size() < CONCURRENT_READS) {
                    String next = keys.get(asked++);
                    begun.add(readers.submit(() -> begin(next)));
                }
                ApiClient.Answer answer = answer(key, begun.remove());
                if (answer.status() == ProblemCode.OVERLOADED.status()) {
                    // The values that wait at the node may be what fills its allowance.
                    for (; !begun.isEmpty(); asked--) {
                        var _ = answer(key, begun.remove());
                    }
                    answer = begin(key).get();
                }
                print(key, answer);
            }
            out.paged().accept(keys);
        }

        private Supplier<ApiClient.Answer> begin(String key) {
            String path = space.path(bucket, PercentText.decode(key));
            return api.begin("GET", path, headers, null);
        }

        private ApiClient.Answer answer(String key, Future<Supplier<ApiClient.Answer>> begun) {
            Supplier<ApiClient.Answer> answer = result(begun);
            try {
                return answer.get();
            } catch (UnreachableException e) {
                // A node does not wait for ever until whoever reads this output has read on.
                return begin(key).get();
            }
        }

        /** A key that has been deleted meanwhile has no line. */
        private void print(String key, ApiClient.Answer answer) {
            if (answer.successfulOrAbsent().status() != 404) {
                out.bytes()
                        .accept(
                                space == KeySpace.STRONG
                                        ? StrongLine.of(bucket, PercentText.decode(key), answer)
                                        : ObjectLine.of(answer.body()));
                out.bytes().accept(new byte[] {'\n'});
            }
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
