package coterie.cli.recovery;

import coterie.cli.admin.RingChangeCommand;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
        name = "trust",
        description = {
            "Declares that a member's copied data directory is current.",
            "A node whose files were copied waits until every other member has confirmed that they"
                    + " are not out of date. Use this command if a member is dead, and the node has not"
                    + " run since the copy was made. If it has, strong writes can be lost and fencing"
                    + " tokens reused: start it with an empty data directory instead. Give the node's own"
                    + " address as --url."
        },
        footer = "coterie trust n2 --url http://127.0.0.1:8102",
        mixinStandardHelpOptions = true)
public final class TrustCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(index = "0", paramLabel = "ID", description = "the id of the member")
    private String id = "";

    @Override
    public Integer call() {
        String path = RingChangeCommand.ChangeRequest.path(id) + "/trust";
        JsonNode awaited =
                client.client().request("POST", path, Map.of(), new byte[0]).json().path("awaited");
        try (StandardOutput console = new StandardOutput()) {
            console.line(id + (awaited.isEmpty() ? " was not waiting" : " no longer waits"));
        }
        return 0;
    }
}
