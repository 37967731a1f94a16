package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "leave",
        description = {
            "Removes running members after they hand over their data.",
            "The member transfers its partitions to the others, and its process then exits with status 0."
        },
        footer = "coterie leave n4 --wait",
        mixinStandardHelpOptions = true)
public final class LeaveCommand extends MemberChangeCommand {

    @Mixin private final MemberSelection members = new MemberSelection();

    @Option(
            names = {"--allow-fewer-replicas", "--force"},
            description = "proceed even if fewer members remain than a bucket has replicas")
    private boolean force;

    @Override
    ChangeRequest changeRequest(ApiClient api) {
        return ChangeRequest.post(
                members.resolve(api), "leave", force ? List.of("force") : List.of());
    }
}
