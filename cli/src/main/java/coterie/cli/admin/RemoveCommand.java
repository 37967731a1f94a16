package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import java.util.ArrayList;
import java.util.List;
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
            names = "--allow-fewer-replicas",
            description = "proceed even if fewer members remain than a bucket has replicas")
    private boolean allowsFewerReplicas;

    @Option(
            names = "--allow-blocked",
            description = "begin even if the removal must wait for another unreachable member")
    private boolean allowsBlocked;

    @Option(
            names = "--force",
            description = "remove even a reachable member; implies both --allow options")
    private boolean force;

    @Override
    ChangeRequest changeRequest(ApiClient api) {
        List<String> overrides = new ArrayList<>();
        if (allowsFewerReplicas) {
            overrides.add("allowFewerReplicas");
        }
        if (allowsBlocked) {
            overrides.add("allowBlocked");
        }
        if (force) {
            overrides.add("force");
        }
        return ChangeRequest.post(members.resolve(api), "remove", overrides);
    }
}
