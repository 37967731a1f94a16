package coterie.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "leave",
        description = {
            "Removes a running member after it hands over its data.",
            "The member transfers its partitions to the others, and its process then exits with status 0."
        },
        footer = "coterie leave n4 --wait",
        mixinStandardHelpOptions = true)
final class LeaveCommand extends ChangeCommand {

    @Parameters(index = "0", paramLabel = "ID", description = "the id of the member")
    private String id = "";

    @Option(
            names = "--force",
            description = "proceed even if fewer members remain than a bucket has replicas")
    private boolean force;

    @Override
    Wish wish() {
        return Wish.post(id, "leave", force);
    }
}
