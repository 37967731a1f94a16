package coterie.cli.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.command.DurationConverter;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import coterie.console.Usage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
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
            "Callers that are being slowed are listed below the members.",
            "Latencies are the upper bounds of histogram buckets.",
            "--buckets and --keys show who causes the load instead."
        },
        footer = "coterie top --interval 5s",
        mixinStandardHelpOptions = true)
public final class TopCommand implements Subcommand {

    static final int MAX_ATTEMPTS = 40;

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** A node waits for a silent member's report as long as {@link #TIMEOUT}. */
    private static final Duration USAGE_TIMEOUT = TIMEOUT.plusSeconds(1);

    private static final Duration REFETCH_INTERVAL = Duration.ofMillis(250);
    private static final String OPERATIONS = "coterie_operation_duration_seconds_count";
    private static final String REJECTIONS = "coterie_(http_overloaded|dynamodb_throttled)_total";
    private static final String READS = "\"(strong-)?(get|list|snapshot|lock-get|dynamodb-read)\"";
    private static final String WRITES =
            "\"(strong-)?(put|update|delete|transaction|lock|dynamodb-write)\"";

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--interval",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "the time between updates (default: 2s)")
    private Duration interval = Duration.ofSeconds(2);

    @Option(
            names = "--count",
            paramLabel = "N",
            description = "exit after this many updates (default: never)")
    private long count = Long.MAX_VALUE;

    @Option(
            names = "--buckets",
            description = "show the load by bucket, caller, kind of request and quorum")
    private boolean showsBuckets;

    @Option(names = "--keys", description = "show the most used keys of the last minute")
    private boolean showsKeys;

    @Option(
            names = "--rows",
            paramLabel = "N",
            description = "the most buckets, keys or callers (default: 20)")
    private int maxRows = 20;

    private final Map<String, ApiClient> nodes = new ConcurrentHashMap<>();
    private final Map<String, String> connectionErrors = new ConcurrentSkipListMap<>();

    @Override
    public Integer call() throws InterruptedException {
        if (count < 0) {
            throw new UsageException("--count '" + count + "' is less than 0");
        }
        if (maxRows < 1) {
            throw new UsageException("--rows '" + maxRows + "' is less than 1");
        }
        if (showsBuckets || showsKeys) {
            showUsage();
        } else {
            showMembers();
        }
        return 0;
    }

    private void showUsage() throws InterruptedException {
        ApiClient api = client.client();
        OptionalInt width = StandardOutput.terminalWidth();
        Usage previous = fetchUsage(api, REFETCH_INTERVAL);
        for (long update = 0; update < count; update++) {
            Thread.sleep(interval);
            Usage current = fetchUsage(api, REFETCH_INTERVAL);
            while (showsBuckets && UsageText.repeatsAReport(previous, current)) {
                Thread.sleep(REFETCH_INTERVAL);
                current = fetchUsage(api, REFETCH_INTERVAL);
            }
            List<String> lines = new ArrayList<>();
            if (showsBuckets) {
                lines.addAll(UsageText.buckets(previous, current, maxRows, width));
                lines.addAll(UsageText.slowed(previous, current, maxRows, width));
            }
            if (showsBuckets && showsKeys) {
                lines.add("");
            }
            if (showsKeys) {
                lines.addAll(UsageText.keys(current, maxRows, width));
            }
            show(
                    update,
                    lines,
                    current.notReporting().isEmpty()
                            ? List.of()
                            : List.of(
                                    "not reporting, because they are down: "
                                            + String.join(", ", current.notReporting())));
            previous = current;
        }
    }

    /** The load that an operator is looking for can get this request rejected too. */
    static Usage fetchUsage(ApiClient api, Duration pause) throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return UsageText.fetch(api);
            } catch (ProblemException e) {
                if (e.isNonRetryable() || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                Thread.sleep(pause);
            }
        }
    }

    private void showMembers() throws InterruptedException {
        ApiClient api = new ApiClient(client.builder().timeout(TIMEOUT).build());
        SortedMap<String, String> members = api.memberAddresses();
        MemberClients clients = client.memberClients(api);
        SlowedCallers slowed =
                new SlowedCallers(
                        api.withTimeout(USAGE_TIMEOUT), maxRows, StandardOutput.terminalWidth());
        var _ = slowed.poll(REFETCH_INTERVAL);
        Map<String, MetricsScrape> previous = scrape(clients, members);
        for (long update = 0; update < count; update++) {
            Thread.sleep(interval);
            Map<String, MetricsScrape> current = scrape(clients, members);
            List<Row> rows = new ArrayList<>();
            for (String id : members.keySet()) {
                rows.add(Row.of(id, previous.get(id), current.get(id)));
            }
            List<String> lines = new ArrayList<>(lines(rows));
            lines.addAll(slowed.poll(REFETCH_INTERVAL));
            show(update, lines, connectionErrors.values());
            previous = current;
        }
    }

    private static void show(long update, List<String> lines, Collection<String> warnings) {
        System.out.print(
                StandardOutput.isTerminal() ? "\u001b[H\u001b[2J" : update > 0 ? "\n" : "");
        lines.forEach(System.out::println);
        warnings.forEach(text -> System.err.println("coterie: warning: " + text));
        StandardOutput.requireNoWriteError();
    }

    private Map<String, MetricsScrape> scrape(MemberClients clients, Map<String, String> members) {
        Map<String, MetricsScrape> scrapes = new ConcurrentHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            // A failure is ignored here: the member has no scrape, and is shown as "silent".
            members.forEach((id, address) -> {
                var _ = threads.submit(() -> scrapes.put(id, scrape(clients, id, address)));
            });
        }
        return scrapes;
    }

    private MetricsScrape scrape(MemberClients clients, String id, String address) {
        ApiClient node = nodes.get(id);
        if (node == null) {
            try {
                node = clients.connect(id, address).withTimeout(TIMEOUT);
            } catch (ProblemException e) {
                connectionErrors.put(id, String.valueOf(e.getMessage()));
                throw e;
            }
            nodes.put(id, node);
            connectionErrors.remove(id);
        }
        return MetricsScrape.of(new String(node.get("/metrics").requireSuccess().body(), UTF_8));
    }

    static List<String> lines(List<Row> rows) {
        return new TextTable<>(rows)
                .column("NODE", Row::id)
                .column("STATE", Row::state)
                .numberColumn("READS/S", row -> row.rate(OPERATIONS, READS))
                .numberColumn("WRITES/S", row -> row.rate(OPERATIONS, WRITES))
                .numberColumn(
                        "5XX/S", row -> row.rate("coterie_http_requests_seconds_count", "5xx"))
                .numberColumn("429/S", row -> row.rate(REJECTIONS, ""))
                .numberColumn("P50 MS", row -> row.latencyMillis(0.5))
                .numberColumn("P99 MS", row -> row.latencyMillis(0.99))
                .numberColumn("CLIENTS", row -> row.gauge("coterie_http_connections", "", 1))
                .numberColumn("KEYS", row -> row.gauge("coterie_storage_keys", "", 1))
                .numberColumn("HINTS", row -> row.gauge("coterie_hints", "", 1))
                .numberColumn("CPU %", row -> row.gauge("process_cpu_usage", "", 100))
                .numberColumn("HEAP MB", row -> row.gauge("jvm_memory_used_bytes", "\"heap", 1e-6))
                .lines();
    }

    /**
     * A member's current metrics and their increase. Without a measured interval, its columns are
     * empty.
     */
    record Row(String id, @Nullable MetricsScrape current, MetricsScrape delta, double seconds) {

        static Row of(
                String id, @Nullable MetricsScrape previous, @Nullable MetricsScrape current) {
            MetricsScrape delta =
                    previous == null || current == null
                            ? new MetricsScrape(Map.of())
                            : current.increaseSince(previous);
            return new Row(id, current, delta, delta.sum("process_uptime_seconds", ""));
        }

        /**
         * "silent" means that the scrape failed, and "back" that the member has just recovered or
         * restarted.
         */
        String state() {
            if (current == null || seconds <= 0) {
                return current == null ? "silent" : "back";
            }
            return current.sum("coterie_ready", "") > 0 ? "ready" : "not-ready";
        }

        Object rate(String name, String labels) {
            return seconds <= 0 ? "" : Math.round(delta.sum(name, labels) / seconds);
        }

        Object gauge(String name, String labels, double factor) {
            return current == null || seconds <= 0
                    ? ""
                    : Math.round(factor * current.sum(name, labels));
        }

        String latencyMillis(double quantile) {
            double bound = delta.latencyQuantileSeconds(quantile) * 1_000;
            String text = Double.isNaN(bound) ? "-" : Double.toString(bound);
            return seconds <= 0 ? "" : text.replaceFirst("\\.0$", "");
        }
    }
}
