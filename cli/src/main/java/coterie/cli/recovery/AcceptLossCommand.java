package coterie.cli.recovery;

import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "accept-loss",
        description = {
            "Gives up data that is PERMANENTLY lost, and resumes its keys.",
            "The ordinary keys and ranges that 'status' names as lost then read as absent. Writing"
                    + " or deleting such a key ends its loss without this command.",
            "Nothing else changes unless strong keys have lost most replicas. They continue from the"
                    + " newest remaining copy. Their last writes may be lost,"
                    + " recent transactions may be partially applied, and locks may be granted again."
                    + " DynamoDB indexes are rebuilt, and change feeds start again. For strong keys, every"
                    + " member must be running, with an empty data directory if necessary, or be in the"
                    + " process of removal."
        },
        footer = "coterie accept-loss --epoch 7",
        mixinStandardHelpOptions = true)
public final class AcceptLossCommand implements Subcommand {

    private static final String CONSEQUENCES =
            """
            Recent transactions may be partially applied, and a retry may apply one twice: check rules that span keys.
            Locks may be granted again: stop their earlier holders.
            DynamoDB indexes are now rebuilt, and can be read again when their table is ACTIVE.
            Change feed cursors return 410, and consumers must start again.
            """;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--epoch",
            required = true,
            paramLabel = "EPOCH",
            description = "the epoch that 'status' printed when it reported the loss")
    private long epoch;

    private record Accepted(long epoch) {}

    @Override
    public Integer call() {
        Accepted accepted =
                client.client()
                        .request(
                                "POST",
                                "/v1/cluster/accept-loss?epoch=" + epoch,
                                Map.of(),
                                new byte[0])
                        .as(Accepted.class);
        try (StandardOutput console = new StandardOutput()) {
            console.line("accepted; 'status' shows the partitions that remain to be fetched");
        }
        // Only a loss of strong keys begins a new epoch.
        if (accepted.epoch() != epoch) {
            System.err.print(CONSEQUENCES);
        }
        return 0;
    }
}
