package coterie.cli.admin;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove",
        description = {
            "Removes dead members from the cluster.",
            "The other members rebuild its partitions from the remaining replicas. Values that only"
                    + " this member stored are lost. Its id cannot be reused."
        },
        footer = "coterie remove n4 n5 --wait",
        mixinStandardHelpOptions = true)
public final class RemoveCommand extends RingChangeCommand {

    @Parameters(
            arity = "1..*",
            paramLabel = "ID",
            description = "the members, which change together")
    private List<String> ids = List.of();

    @Option(
            names = "--force",
            description =
                    "proceed even if the member is reachable, or fewer members remain than a bucket"
                            + " has replicas")
    private boolean force;

    @Override
    ChangeRequest changeRequest() {
        return ChangeRequest.post(String.join(",", ids), "remove", force);
    }
}
