package coterie.cli;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The launcher creates the caches. This class has the command's help and its training load. */
@Command(
        name = "prepare",
        description = {
            "Creates AOT caches, with which commands start and nodes warm up faster.",
            "It runs a temporary cluster on 127.0.0.1 for about a minute. The caches are stored beside the jars and fit only the current JDK, so repeat it after a JDK upgrade."
        },
        footer = "coterie prepare",
        mixinStandardHelpOptions = true)
final class PrepareCommand implements Subcommand {

    private static final int CLIENTS = 24;
    private static final int KEYS_PER_CLIENT = 200;
    private static final int ROUNDS_PER_STRONG_WRITE = 8;
    private static final Duration TRAINING_TIME = Duration.ofSeconds(25);

    @Option(names = "--train", arity = "1..*", hidden = true)
    private List<String> urls = List.of();

    @Override
    public Integer call() throws InterruptedException, ExecutionException {
        if (urls.isEmpty()) {
            throw new ProblemException(
                    "failed: prepare needs the launcher 'coterie' and the jars beside it");
        }
        for (String command :
                List.of("put b k value", "get b k", "keys b", "delete b k", "status")) {
            int status = Main.run((command + " --url " + urls.getFirst()).split(" ", -1));
            if (status != 0) {
                return status;
            }
        }
        long endNanos = System.nanoTime() + TRAINING_TIME.toNanos();
        List<ApiClient> nodes = urls.stream().map(ApiClient::new).toList();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<?>> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                String prefix = "/training/client" + i + "-";
                clients.add(threads.submit(() -> sendRequests(nodes, prefix, endNanos)));
            }
            for (Future<?> client : clients) {
                client.get();
            }
        }
        return 0;
    }

    /** The compiler later optimizes for what it sees here, so this is the usual mix of requests. */
    private static void sendRequests(List<ApiClient> nodes, String prefix, long endNanos) {
        byte[] value = new byte[1024];
        for (int round = 0; System.nanoTime() - endNanos < 0; round++) {
            ApiClient node = nodes.get(round % nodes.size());
            String key = prefix + round % KEYS_PER_CLIENT;
            String context = node.get("/v1/kv" + key).context();
            node.request(
                    "PUT",
                    "/v1/kv" + key,
                    context == null ? Map.of() : Map.of("Coterie-Context", context),
                    value);
            if (round % ROUNDS_PER_STRONG_WRITE == 0) {
                node.request("PUT", "/v1/strong" + key, Map.of(), value);
                node.get("/v1/strong" + key);
            }
        }
    }
}
