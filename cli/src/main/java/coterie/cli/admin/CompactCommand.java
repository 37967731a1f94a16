package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.PlanText;
import coterie.cli.output.StandardOutput;
import coterie.storage.CompactionStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "compact",
        description = {
            "Shrinks the data files of running members.",
            "It compacts one member and one shard at a time, while they continue to serve. A"
                    + " member needs free disk space for the live bytes of its largest shard. If"
                    + " this command is interrupted, the current member still finishes."
        },
        footer = "coterie compact n1",
        mixinStandardHelpOptions = true)
public final class CompactCommand implements Subcommand {

    private static final String PATH = "/v1/node/compaction";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(paramLabel = "ID", description = "the members to compact (default: all)")
    private List<String> ids = List.of();

    @Override
    public Integer call() throws InterruptedException {
        MemberTask.runOnEach(client, ids, "were not compacted", CompactCommand::compact);
        return 0;
    }

    private static void compact(String id, ApiClient node) throws InterruptedException {
        // A compaction that is already running may have copied values that were deleted since.
        if (node.get(PATH).as(CompactionStatus.class).running()) {
            System.err.println(id + ": waiting for an earlier compaction");
            while (node.get(PATH).as(CompactionStatus.class).running()) {
                Thread.sleep(POLL_INTERVAL);
            }
        }
        CompactionStatus status =
                node.request("POST", PATH, Map.of(), new byte[0]).as(CompactionStatus.class);
        int lastReportedShard = -1;
        while (status.running()) {
            if (status.shardsDone() > lastReportedShard && status.shardsDone() < status.shards()) {
                lastReportedShard = status.shardsDone();
                System.err.println(
                        "%s: compacting shard %s of %s"
                                .formatted(id, lastReportedShard + 1, status.shards()));
            }
            Thread.sleep(POLL_INTERVAL);
            status = node.get(PATH).as(CompactionStatus.class);
        }
        if (status.failure() != null || status.shards() == 0) {
            throw new ProblemException(
                    "failed: the compaction of %s has ended early: %s"
                            .formatted(
                                    id,
                                    Objects.requireNonNullElse(
                                            status.failure(), "the node has restarted")));
        }
        try (StandardOutput console = new StandardOutput()) {
            console.line(id + " has reclaimed " + PlanText.formatBytes(status.reclaimedBytes()));
        }
    }
}
