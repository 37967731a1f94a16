package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "replace",
        description = {
            "Replaces a running or dead member with a standby.",
            "The standby takes over exactly the partitions of that member, which then leaves the cluster.",
            "A new node can do this when it joins: 'serve --join HOST:PORT --replace ID'."
        },
        footer = "coterie replace n4 --by n7 --wait",
        mixinStandardHelpOptions = true)
public final class ReplaceCommand extends MemberChangeCommand {

    @Parameters(index = "0", paramLabel = "ID", description = "the id of the member to replace")
    private String id = "";

    @Option(
            names = "--by",
            paramLabel = "ID",
            required = true,
            description = "the id of the standby that takes over its partitions")
    private String standbyId = "";

    @Option(
            names = "--force",
            description =
                    "do not wait for the member to hand over its partitions, even if it is reachable")
    private boolean force;

    @Override
    ChangeRequest changeRequest(ApiClient api) {
        return new ChangeRequest(
                "POST",
                ChangeRequest.path(id) + "/replace",
                force ? List.of("force") : List.of(),
                Map.of("by", standbyId));
    }
}
