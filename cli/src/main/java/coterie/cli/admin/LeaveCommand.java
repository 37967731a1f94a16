package coterie.cli.admin;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "leave",
        description = {
            "Removes running members after they hand over their data.",
            "The member transfers its partitions to the others, and its process then exits with status 0."
        },
        footer = "coterie leave n4 --wait",
        mixinStandardHelpOptions = true)
public final class LeaveCommand extends RingChangeCommand {

    @Parameters(
            arity = "1..*",
            paramLabel = "ID",
            description = "the members, which change together")
    private List<String> ids = List.of();

    @Option(
            names = "--force",
            description = "proceed even if fewer members remain than a bucket has replicas")
    private boolean force;

    @Override
    ChangeRequest changeRequest() {
        return ChangeRequest.post(String.join(",", ids), "leave", force);
    }
}
