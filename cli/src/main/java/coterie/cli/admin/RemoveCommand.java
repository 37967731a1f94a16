package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "remove",
        description = {
            "Removes dead members from the cluster.",
            "The other members rebuild its partitions from the remaining replicas. Values that only"
                    + " this member stored are lost. Its id cannot be reused."
        },
        footer = "coterie remove n4 n5 --wait",
        mixinStandardHelpOptions = true)
public final class RemoveCommand extends MemberChangeCommand {

    @Mixin private final MemberSelection members = new MemberSelection();

    @Option(
            names = "--force",
            description =
                    "proceed even if the member is reachable, or fewer members remain than a bucket"
                            + " has replicas")
    private boolean force;

    @Override
    ChangeRequest changeRequest(ApiClient api) {
        return ChangeRequest.post(members.resolve(api), "remove", force);
    }
}
