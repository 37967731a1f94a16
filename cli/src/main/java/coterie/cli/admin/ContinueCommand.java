package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "continue",
        description = {
            "Lets a ring change continue without members that are down.",
            "They must store none of the moved keys, for the n of any bucket. Until they are back,"
                    + " strict reads with a larger N of their own can fail."
        },
        footer = "coterie continue --without n9 --wait",
        mixinStandardHelpOptions = true)
public final class ContinueCommand extends RingChangeCommand {

    @Option(
            names = "--without",
            paramLabel = "ID",
            split = ",",
            required = true,
            description = "the members not to wait for")
    private List<String> without = List.of();

    @Override
    List<String> without() {
        return without;
    }

    @Override
    ChangeRequest changeRequest(ApiClient api) {
        return new ChangeRequest("POST", "/v1/cluster/continue", List.of(), Map.of());
    }
}
