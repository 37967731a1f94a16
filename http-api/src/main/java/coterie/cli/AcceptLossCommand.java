package coterie.cli;

import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "accept-loss",
        description = {
            "Lets strong keys that have lost most of their replicas FOR GOOD go on from what is left.",
            "Their last writes may be gone, and their locks may give a token twice. Other keys are "
                    + "not touched. Every member has to run, if need be with an empty folder, or "
                    + "be under removal."
        },
        footer = "coterie accept-loss --epoch 7",
        mixinStandardHelpOptions = true)
final class AcceptLossCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--epoch",
            required = true,
            paramLabel = "EPOCH",
            description = "the epoch that 'status' printed along with the loss")
    private long epoch;

    @Override
    public Integer call() {
        client.client()
                .request("POST", "/v1/cluster/accept-loss?epoch=" + epoch, Map.of(), new byte[0])
                .successful();
        try (Console console = new Console()) {
            console.line("accepted; 'status' shows when no partition is left to learn");
        }
        return 0;
    }
}
