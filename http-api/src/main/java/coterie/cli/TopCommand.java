package coterie.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "top",
        description = {
            "Shows the load of each member continuously.",
            "Latencies are the upper bounds of histogram buckets."
        },
        footer = "coterie top --interval 5s",
        mixinStandardHelpOptions = true)
final class TopCommand implements Subcommand {

    private static final Duration PATIENCE = Duration.ofSeconds(3);
    private static final String OPERATIONS = "coterie_operation_duration_seconds_count";

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--interval",
            paramLabel = "TIME",
            converter = TimeOption.class,
            description = "the time between updates (default: 2s)")
    private Duration interval = Duration.ofSeconds(2);

    @Option(
            names = "--count",
            paramLabel = "N",
            description = "exit after this many updates (default: never)")
    private long count = Long.MAX_VALUE;

    @Override
    public Integer call() throws InterruptedException {
        ApiClient any = new ApiClient(client.builder().patience(PATIENCE).build());
        SortedMap<String, String> members = any.members();
        Map<String, Scrape> before = scrape(any, members);
        for (long shown = 0; shown < count; shown++) {
            Thread.sleep(interval);
            Map<String, Scrape> now = scrape(any, members);
            Table table =
                    new Table(
                            "NODE",
                            "STATE",
                            "READS/S",
                            "WRITES/S",
                            "5XX/S",
                            "429/S",
                            "P50 MS",
                            "P99 MS",
                            "CLIENTS",
                            "KEYS",
                            "HINTS",
                            "CPU %",
                            "HEAP MB");
            for (String id : members.keySet()) {
                table.row(row(id, before.get(id), now.get(id)));
            }
            System.out.print(
                    ChangeWatch.isTerminal() ? "\u001b[H\u001b[2J" : shown > 0 ? "\n" : "");
            table.lines().forEach(System.out::println);
            Console.check();
            before = now;
        }
        return 0;
    }

    private static Map<String, Scrape> scrape(ApiClient any, Map<String, String> members) {
        Map<String, Scrape> scrapes = new ConcurrentHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            // A member that fails has no scrape, and its row says so.
            members.forEach((id, address) -> {
                var _ =
                        threads.submit(() ->
                                scrapes.put(
                                        id,
                                        Scrape.of(
                                                new String(
                                                        any.at(address)
                                                                .get("/metrics")
                                                                .successful()
                                                                .body(),
                                                        UTF_8))));
            });
        }
        return scrapes;
    }

    static String[] row(String id, @Nullable Scrape before, @Nullable Scrape now) {
        Scrape grown = before == null || now == null ? new Scrape(Map.of()) : now.since(before);
        double seconds = grown.sum("process_uptime_seconds", "");
        if (now == null || seconds <= 0) {
            return new String[] {id, now == null ? "silent" : "back"};
        }
        return new String[] {
            id,
            now.sum("coterie_ready", "") > 0 ? "ready" : "not-ready",
            whole(grown.sum(OPERATIONS, "\"(strong-)?(get|list|snapshot)") / seconds),
            whole(grown.sum(OPERATIONS, "\"(strong-)?(put|delete|transaction|lock)") / seconds),
            whole(grown.sum("coterie_http_requests_seconds_count", "5xx") / seconds),
            whole(grown.sum("coterie_http_overloaded_total", "") / seconds),
            millis(grown.quantile(0.5)),
            millis(grown.quantile(0.99)),
            whole(now.sum("coterie_http_connections", "")),
            whole(now.sum("coterie_storage_keys", "")),
            whole(now.sum("coterie_hints", "")),
            whole(100 * now.sum("process_cpu_usage", "")),
            whole(now.sum("jvm_memory_used_bytes", "\"heap") / 1e6)
        };
    }

    private static String whole(double number) {
        return Long.toString(Math.round(number));
    }

    private static String millis(double seconds) {
        return Double.isNaN(seconds)
                ? "-"
                : Double.toString(seconds * 1_000).replaceFirst("\\.0$", "");
    }
}
