package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
        name = "cancel",
        description = {
            "Cancels the ring change in progress.",
            "The last step of a change cannot be cancelled. A node that was joining is removed, and"
                    + " its id cannot be reused."
        },
        footer = "coterie cancel --wait",
        mixinStandardHelpOptions = true)
public final class CancelCommand extends RingChangeCommand {

    @Override
    ChangeRequest changeRequest(ApiClient api) {
        return new ChangeRequest("POST", "/v1/cluster/cancel", List.of(), Map.of());
    }
}
