package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.command.UsageException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "set",
        description = "Changes the weight of members, their zone, or both.",
        footer = "coterie set n2 --weight 2 --dry-run",
        mixinStandardHelpOptions = true)
public final class SetCommand extends MemberChangeCommand {

    @Mixin private final MemberSelection members = new MemberSelection();

    @Option(
            names = "--weight",
            paramLabel = "W",
            description =
                    "its share of the partitions relative to other members, 0 to 1000; 0 makes it a"
                            + " standby without partitions")
    private @Nullable Integer weight;

    @Option(
            names = "--zone",
            paramLabel = "Z",
            description = "its rack or site; replicas are spread across zones")
    private @Nullable String zone;

    @Override
    ChangeRequest changeRequest(ApiClient api) {
        if (weight == null && zone == null) {
            throw new UsageException("nothing to change: give --weight, --zone, or both");
        }
        Map<String, Object> body = new LinkedHashMap<>();
        if (weight != null) {
            body.put("weight", weight);
        }
        if (zone != null) {
            body.put("zone", zone);
        }
        return new ChangeRequest(
                "PATCH", ChangeRequest.path(members.resolve(api)), List.of(), body);
    }
}
