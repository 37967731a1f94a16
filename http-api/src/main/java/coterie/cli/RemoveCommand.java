package coterie.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove",
        description = {
            "Removes a dead member from the cluster.",
            "The other members rebuild its partitions from the remaining replicas. Values that only"
                    + " this member stored are lost. Its id cannot be reused."
        },
        footer = "coterie remove n4 --wait",
        mixinStandardHelpOptions = true)
final class RemoveCommand extends ChangeCommand {

    @Parameters(index = "0", paramLabel = "ID", description = "the id of the member")
    private String id = "";

    @Option(
            names = "--force",
            description =
                    "proceed even if the member is reachable, or fewer members remain than a bucket"
                            + " has replicas")
    private boolean force;

    @Override
    Wish wish() {
        return Wish.post(id, "remove", force);
    }
}
