package coterie.cli.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.command.DurationConverter;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.client.Coterie;
import coterie.config.FileProblem;
import coterie.document.ClusterDocument;
import coterie.verify.Canary;
import coterie.verify.HistoryRecorder;
import coterie.verify.StrictQuorums;
import coterie.verify.VerificationResults;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

@Command(
        name = "verify",
        description = {
            "Checks the consistency guarantees of a running cluster.",
            "It applies a small load and checks every response. If a guarantee is violated or"
                    + " cannot be checked, it exits with 1 and keeps its keys for inspection."
        },
        footer = "coterie verify --duration 60s",
        mixinStandardHelpOptions = true)
public final class VerifyCommand implements Subcommand {

    private static final int MAX_RATE = 500;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--duration",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "the duration of the load, up to 1h (default: 60s)")
    private Duration duration = Duration.ofSeconds(60);

    @Option(
            names = "--settle",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "how long replicas may take to converge afterwards (default: 60s)")
    private Duration convergenceTimeout = Duration.ofSeconds(60);

    @Option(
            names = "--rate",
            paramLabel = "N",
            description =
                    "steps per second, of one or two requests each: 1 to "
                            + MAX_RATE
                            + " (default: 100)")
    private int rate = 100;

    @Option(
            names = "--bucket",
            paramLabel = "BUCKET",
            description = "the bucket for its keys (default: coterie-verify)")
    private String bucket = "coterie-verify";

    @Option(names = "--no-strong", description = "skip strong keys, for example during an upgrade")
    private boolean withoutStrong;

    @Option(
            names = "--changes",
            description =
                    "also check the change feed; if the bucket has none, turn it on, which needs"
                            + " the admin role")
    private boolean withFeed;

    @Option(names = "--maps", description = "also check the counters and sets of maps")
    private boolean withMaps;

    @Option(
            names = "--plain",
            description =
                    "also check requests without a context; in a sloppy bucket, at most one node may be down")
    private boolean withPlain;

    @Option(
            names = "--history",
            paramLabel = "FILE",
            description =
                    "also record the operations on strict and strong keys in this file, as JSON"
                            + " lines for a linearizability checker")
    private @Nullable Path historyFile;

    @Option(
            names = "--quorums",
            paramLabel = "N/R/W",
            description =
                    "with --history, also record keys with these strict quorums, such as 3/1/1,"
                            + " without checking them; repeatable")
    private List<String> quorums = new ArrayList<>();

    @Option(names = "--checks", hidden = true, description = "end the load after this many checks")
    private long maxChecks = Long.MAX_VALUE;

    @Override
    public Integer call() throws IOException {
        if (rate < 1 || rate > MAX_RATE) {
            throw new UsageException("--rate '" + rate + "' is not from 1 to " + MAX_RATE);
        }
        List<StrictQuorums> settings = recordedQuorums();
        ApiClient api = client.client();
        if (!api.bucketProperties(bucket).path("conflict").asString().equals("siblings")) {
            throw new ProblemException(
                    "not-verified: "
                            + bucket
                            + " is a last-write-wins bucket, which may discard concurrent writes;"
                            + " choose another --bucket");
        }
        settings.forEach(setting -> requireEnoughMembers(api, setting));
        if (historyFile == null) {
            return run(newCanary(api));
        }
        try (OutputStream out = Files.newOutputStream(historyFile)) {
            HistoryRecorder history = new HistoryRecorder(out);
            Canary canary = newCanary(api);
            canary.recordHistory(history, settings);
            int status = run(canary);
            reportHistory(history);
            return status;
        }
    }

    private List<StrictQuorums> recordedQuorums() {
        if (historyFile == null && !quorums.isEmpty()) {
            throw new UsageException("--quorums needs --history");
        }
        if (StandardStream.DASH.equals(historyFile)) {
            throw new UsageException(
                    "--history cannot be -, because standard output has the results");
        }
        try {
            return quorums.stream().map(StrictQuorums::parse).distinct().toList();
        } catch (IllegalArgumentException e) {
            throw new UsageException("--quorums " + e.getMessage(), e);
        }
    }

    /** Otherwise every request with that N would fail. Failures of nodes must not stop the run. */
    private void requireEnoughMembers(ApiClient api, StrictQuorums setting) {
        ApiClient.ApiResponse response =
                api.withHeader("Coterie-N", Integer.toString(setting.n()))
                        .withHeader("Coterie-R", "1")
                        .get(
                                "/v1/kv/"
                                        + KeyParameters.percentEncode(bucket)
                                        + "/"
                                        + UUID.randomUUID());
        if (response.status() == 400) {
            response.requireSuccess();
        }
    }

    private void reportHistory(HistoryRecorder history) {
        IOException failure = history.writeFailure();
        if (failure != null) {
            throw new ProblemException(
                    "coterie: " + historyFile + " is incomplete: " + FileProblem.reason(failure));
        }
        System.out.println(
                "history: "
                        + history.operationCount()
                        + " operations in "
                        + historyFile
                        + ", which no outside checker has checked yet");
    }

    private Canary newCanary(ApiClient api) {
        if (withFeed
                && api.bucketProperties(bucket) instanceof ObjectNode properties
                && !properties.has("changes")) {
            api.request(
                            "PUT",
                            "/v1/buckets/" + KeyParameters.percentEncode(bucket),
                            Map.of(),
                            properties.put("changes", "1d").toString().getBytes(UTF_8))
                    .requireSuccess();
        }
        Coterie urlClient = client.builder().timeout(Duration.ofSeconds(10)).attempts(3).build();
        String clusterId = api.clusterId();
        String[] members =
                api.memberAddresses().values().stream()
                        .filter(address -> reachesCluster(clusterId, urlClient, address))
                        .toArray(String[]::new);
        System.err.println(
                "verifying through " + (members.length == 0 ? "--url" : String.join(" ", members)));
        Canary canary =
                new Canary(
                        members.length == 0 ? urlClient : urlClient.at(members),
                        bucket,
                        !withoutStrong,
                        withFeed,
                        withMaps);
        if (api.hasSeveralRegions()) {
            api.status()
                    .membersByRegion()
                    .forEach((region, regionMembers) ->
                            addRegion(canary, urlClient, region, regionMembers, List.of(members)));
        }
        if (withPlain) {
            canary.addPlainClients(nodesOfOneRegion(api, List.of(members)));
        }
        return canary;
    }

    private int run(Canary canary) {
        long deadlineNanos = System.nanoTime() + duration.toNanos();
        canary.runLoad(
                rate,
                () ->
                        System.nanoTime() - deadlineNanos < 0
                                && canary.results().checkCount() < maxChecks);
        VerificationResults results = canary.runFinalChecks(convergenceTimeout);
        results.reportLines().forEach(System.out::println);
        return results.hasPassed() ? 0 : 1;
    }

    /** Sloppy and local quorums overlap only within a region. */
    private List<Coterie> nodesOfOneRegion(ApiClient api, List<String> usableAddresses) {
        Coterie withoutRetries = client.builder().attempts(1).build();
        return api.status().membersByRegion().values().stream()
                .map(members ->
                        addressesOf(members, usableAddresses).map(withoutRetries::at).toList())
                .filter(nodes -> !nodes.isEmpty())
                .findFirst()
                .orElse(List.of(withoutRetries));
    }

    private static Stream<String> addressesOf(
            List<ClusterDocument.Member> members, List<String> usableAddresses) {
        return members.stream()
                .map(ClusterDocument.Member::http)
                .filter(Objects::nonNull)
                .filter(usableAddresses::contains);
    }

    private static void addRegion(
            Canary canary,
            Coterie urlClient,
            String region,
            List<ClusterDocument.Member> members,
            List<String> usableAddresses) {
        if (members.stream().anyMatch(member -> member.partitions() > 0)) {
            String[] addresses = addressesOf(members, usableAddresses).toArray(String[]::new);
            canary.addRegion(region, addresses.length == 0 ? null : urlClient.at(addresses));
        }
    }

    /**
     * Behind a tunnel or a load balancer, a member's own address may be unreachable or lead to
     * another cluster.
     */
    private static boolean reachesCluster(String clusterId, Coterie urlClient, String address) {
        try {
            return new ApiClient(urlClient).forAddress(address).clusterId().equals(clusterId);
        } catch (RequestException _) {
            return false;
        }
    }
}
