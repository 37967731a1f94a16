package coterie.cli.monitor;

import coterie.advice.AvailabilityForecast;
import coterie.cli.api.AdminDocuments;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.command.DurationConverter;
import coterie.cli.options.DocumentCommand;
import coterie.cli.output.PlanText;
import coterie.cli.output.ProgressText;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import coterie.cli.output.UpgradeText;
import coterie.document.ClusterDocument;
import coterie.document.ClusterDocument.Member;
import coterie.document.ClusterDocument.Transfer;
import coterie.document.NodeDocument;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

@Command(
        name = "status",
        description = {
            "Prints the health and the members of the cluster.",
            "It also prints the ring change in progress, pending hints, the state of repair,"
                    + " disk usage, and the buckets that one failure would stop."
        },
        footer = "coterie status --url http://127.0.0.1:8102",
        mixinStandardHelpOptions = true)
public final class StatusCommand extends DocumentCommand<ClusterDocument> {

    /**
     * With fewer partitions per member, a difference of one partition changes a member's load by
     * over 12%.
     */
    private static final int MIN_PARTITIONS_PER_MEMBER = 8;

    private static final Duration FORECAST_INTERVAL = Duration.ofSeconds(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    @Option(
            names = "--wait-safe",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "wait up to this time for the health 'safe', and otherwise exit with 1")
    private @Nullable Duration waitSafe;

    @Mixin private final OutageOptions outage = new OutageOptions();

    /** A JSON tree, because an enum would reject a verdict that a newer version has added. */
    private @Nullable JsonNode assessment;

    public StatusCommand() {
        super("/v1/cluster", ClusterDocument.class);
    }

    @Override
    public Integer call() {
        boolean isSafe = waitSafe == null || awaitSafe(waitSafe);
        if (outage.isGiven()) {
            printForecast();
        } else {
            var _ = super.call();
        }
        if (!isSafe) {
            throw new ProblemException("the cluster has not become safe in time");
        }
        return 0;
    }

    private void printForecast() {
        byte[] document = fetchForecast();
        AvailabilityForecast forecast = AdminDocuments.read(document, AvailabilityForecast.class);
        try (StandardOutput console = new StandardOutput()) {
            if (printsJson()) {
                console.write(document);
                console.line("");
            } else {
                printHealth(safety(), console);
                OutageOptions.print(forecast, console);
            }
        }
        if (!forecast.available()) {
            throw new ProblemException(
                    "requests would fail without " + String.join(", ", forecast.without()));
        }
    }

    /**
     * An unknown name exits with 1 like a failure, so only the JSON can tell a script which. The
     * names are the only part of this request that a node can find bad.
     */
    private byte[] fetchForecast() {
        try {
            return client().get(outage.target()).requireSuccess().body();
        } catch (ProblemException e) {
            if (printsJson() && e.hasCode("bad-request")) {
                try (StandardOutput console = new StandardOutput()) {
                    console.line(
                            JsonNodeFactory.instance
                                    .objectNode()
                                    .put("error", "unknown-name")
                                    .put("detail", e.detail())
                                    .toString());
                }
            }
            throw e;
        }
    }

    /** The rest of the status is useful even if this request fails. */
    private List<String> availabilityWarnings() {
        try {
            return client().getJson(OutageOptions.PATH)
                    .path("warnings")
                    .valueStream()
                    .map(JsonNode::asString)
                    .toList();
        } catch (RequestException e) {
            return List.of("unknown: " + e.getMessage());
        }
    }

    /** Also waits for a node that does not respond yet, because it may just have been restarted. */
    private boolean awaitSafe(Duration timeout) {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                assessment = client().getJson("/v1/cluster/safety");
            } catch (RequestException e) {
                if (e.isNonRetryable()) {
                    throw e;
                }
                assessment = unknownSafety(e);
            }
            boolean isSafe = assessment.path("verdict").asString().equals("safe");
            if (isSafe || !timeout.minusNanos(System.nanoTime() - startNanos).isPositive()) {
                return isSafe;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    /** After a wait, this is the assessment that ended it, so that the exit status agrees. */
    private JsonNode safety() {
        try {
            return assessment != null ? assessment : client().getJson("/v1/cluster/safety");
        } catch (RequestException e) {
            return unknownSafety(e);
        }
    }

    private static JsonNode unknownSafety(RuntimeException cause) {
        ObjectNode safety = JsonNodeFactory.instance.objectNode().put("verdict", "unknown");
        safety.putArray("reasons")
                .addObject()
                .put("verdict", "unknown")
                .put("text", cause.getMessage())
                .put("kind", "unreported");
        return safety;
    }

    @Override
    public byte[] toJson(byte[] document) {
        ObjectNode status = AdminDocuments.read(document, ObjectNode.class);
        JsonNode safety = safety();
        if (safety.has("nodes")) {
            availabilityWarnings().forEach(status.putArray("availability")::add);
        }
        status.set("verdict", safety.get("verdict"));
        status.set("reasons", safety.get("reasons"));
        return status.toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void print(ClusterDocument cluster, StandardOutput console) {
        MemberPoll poll = new MemberPoll(cluster, memberClients());
        JsonNode safety = safety();
        printHealth(safety, console);
        console.line(
                "cluster %s, epoch %s, %s partitions"
                        .formatted(cluster.cluster(), cluster.epoch(), cluster.partitions()));
        TextTable<Member> members =
                new TextTable<>(cluster.members())
                        .column("ID", Member::id)
                        .column("STATE", Member::state)
                        .column("REACHABLE", member -> member.reachable() ? "yes" : "no")
                        .column("VOTER", member -> voterColumn(cluster, member))
                        .column("PARTITIONS", Member::partitions)
                        .column("WEIGHT", Member::weight)
                        .column("ZONE", Member::zone)
                        .column("HTTP", Member::http)
                        .column("PEER", Member::peer);
        boolean hasRegions = cluster.membersByRegion().size() > 1;
        (hasRegions ? members.column("REGION", Member::region) : members)
                .lines()
                .forEach(console::line);
        if (hasRegions) {
            console.line("");
            regionLines(safety.path("regions")).forEach(console::line);
        }
        cluster.members().forEach(member -> printTakeover(member, console));
        warnIfTooFewPartitions(cluster);
        ringChangeLines(cluster).forEach(console::line);
        console.line("");
        Map<String, NodeDocument> reports = poll.await(silentMembers(safety));
        backlog(cluster, reports).lines().forEach(console::line);
        forecast(cluster, poll, reports).forEach(console::line);
        console.line(LastBackupLine.of(reports.values()));
        if (safety.has("nodes")) {
            availabilityWarnings().forEach(warning -> console.line("availability: " + warning));
            printPendingUpgrade(console);
        }
        console.line("");
        new TextTable<>(List.copyOf(reports.values()))
                .column("STORAGE", NodeDocument::id)
                .column("LIVE", node -> PlanText.formatBytes(node.storage().bytes()))
                .column(
                        "RECLAIMABLE",
                        node -> PlanText.formatBytes(node.storage().reclaimableBytes()))
                .lines()
                .forEach(console::line);
    }

    private static void printTakeover(Member member, StandardOutput console) {
        ClusterDocument.Takeover takeover = member.takeover();
        if (takeover != null) {
            console.line(
                    "takeover: %s has had the data directory %s since %s, in place of %s"
                            .formatted(
                                    member.id(),
                                    takeover.directory(),
                                    takeover.at(),
                                    String.join(", ", takeover.replaced())));
        }
    }

    private void printPendingUpgrade(StandardOutput console) {
        try {
            JsonNode upgrade = client().getJson("/v1/cluster/upgrade");
            if (!upgrade.path("final").asBoolean()) {
                console.line(UpgradeText.of(upgrade));
            }
        } catch (RequestException _) {
            // The rest of the status is still useful.
        }
    }

    private static void warnIfTooFewPartitions(ClusterDocument cluster) {
        long owners =
                cluster.membersByRegion().values().stream()
                        .mapToLong(members ->
                                members.stream()
                                        .filter(member -> !member.state().equals("removed"))
                                        .count())
                        .max()
                        .orElse(0);
        if (owners > 1 && cluster.partitions() < MIN_PARTITIONS_PER_MEMBER * owners) {
            System.err.println(
                    ("warning: %s partitions are too few for %s members to share the load evenly;"
                                    + " %s are needed. To get more, use export-all and import-all to"
                                    + " move to a new cluster.")
                            .formatted(
                                    cluster.partitions(),
                                    owners,
                                    MIN_PARTITIONS_PER_MEMBER * owners));
        }
    }

    /** Polls the members a second time only if there is something to repair. */
    private static List<String> forecast(
            ClusterDocument cluster, MemberPoll poll, Map<String, NodeDocument> reports) {
        List<RepairForecast.Backlog> earlier = RepairForecast.backlogs(cluster, reports);
        if (earlier.isEmpty()) {
            return List.of();
        }
        long reportedNanos = poll.reportedNanos();
        long dueNanos = reportedNanos + FORECAST_INTERVAL.toNanos();
        while (dueNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        List<RepairForecast.Backlog> later = RepairForecast.backlogs(cluster, poll.repeat());
        return RepairForecast.lines(
                earlier, later, Duration.ofNanos(System.nanoTime() - reportedNanos));
    }

    /** Prints the overall health with each cause and its remedy. */
    private static void printHealth(JsonNode safety, StandardOutput console) {
        console.line("health: " + safety.path("verdict").asString());
        for (JsonNode reason : safety.path(safety.has("summary") ? "summary" : "reasons")) {
            console.line("  " + reason.path("text").asString());
        }
    }

    private static List<String> regionLines(JsonNode regions) {
        return new TextTable<>(regions.valueStream().toList())
                .column("REGION", region -> region.path("name").asString())
                .column(
                        "REACHABLE",
                        region -> region.path("reachable") + " of " + region.path("members"))
                .column("VOTERS", region -> region.path("voters"))
                .column(
                        "OLDEST HINT",
                        region -> PlanText.formatSeconds(region.path("oldestHintSeconds").asLong()))
                .column(
                        "OLDEST REPAIR",
                        region ->
                                region.path("neverRepaired").asLong() == 0
                                        ? PlanText.formatSeconds(
                                                region.path("oldestRepairSeconds").asLong())
                                        : "not since startup")
                .column("LAG", StatusCommand::lagColumn)
                .column("OLDEST REGION", region -> region.path("oldest").asBoolean() ? "yes" : "no")
                .lines();
    }

    private static String lagColumn(JsonNode region) {
        long seconds = region.path("lagSeconds").asLong();
        boolean isKnown = region.path("lagKnown").asBoolean();
        if (seconds == 0) {
            return isKnown ? "none" : "unknown";
        }
        return (isKnown ? "" : "at least ") + PlanText.formatSeconds(seconds);
    }

    private static String voterColumn(ClusterDocument cluster, Member member) {
        if (member.id().equals(cluster.leader())) {
            return "leads";
        }
        return member.voter() ? "yes" : "no";
    }

    /** Describes the ring change in progress and its remaining work. */
    private static List<String> ringChangeLines(ClusterDocument cluster) {
        List<String> lines = new ArrayList<>();
        if (cluster.change() != null) {
            lines.add("");
            lines.add("under way: " + ProgressText.of(cluster.change()));
        }
        if (!cluster.transfers().isEmpty()) {
            new TextTable<>(cluster.transfers())
                    .column("PARTITION", Transfer::partition)
                    .column("FROM", Transfer::from)
                    .column("TO", Transfer::to)
                    .column("KEYS SENT", Transfer::keysSent)
                    .column("OF", Transfer::keysTotal)
                    .lines()
                    .forEach(lines::add);
        }
        if (!cluster.dropping().isEmpty()) {
            lines.add("");
            lines.add("dropping what they hold no longer: " + String.join(" ", cluster.dropping()));
        }
        ClusterDocument.Behind behind = cluster.behind();
        if (behind != null) {
            lines.add("");
            lines.add(
                    "behind a ring change: %s; strict reads with N above %s can fail"
                            .formatted(String.join(" ", behind.members()), behind.maxN()));
        }
        return lines;
    }

    private static ReplicationBacklog backlog(
            ClusterDocument cluster, Map<String, NodeDocument> reports) {
        ReplicationBacklog backlog = new ReplicationBacklog();
        for (Member member : cluster.members()) {
            NodeDocument report = reports.get(member.id());
            if (report == null) {
                backlog.addUnresponsive(member.id());
            } else {
                backlog.add(member.id(), report);
            }
        }
        return backlog;
    }

    /** The members that have just failed to respond to the node that assessed the cluster. */
    private static Set<String> silentMembers(JsonNode safety) {
        return safety.path("nodes")
                .valueStream()
                .filter(node ->
                        Set.of("timeout", "unreachable").contains(node.path("state").asString()))
                .map(node -> node.path("id").asString())
                .collect(Collectors.toSet());
    }
}
