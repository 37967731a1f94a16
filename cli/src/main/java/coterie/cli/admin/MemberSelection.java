package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.command.UsageException;
import coterie.document.ClusterDocument;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The members that a ring change applies to: those that are named, or a whole region. */
final class MemberSelection {

    @Parameters(
            arity = "0..*",
            paramLabel = "ID",
            description = "the members, which change together")
    private List<String> ids = List.of();

    @Option(
            names = "--region",
            paramLabel = "REGION",
            description = "all members of this region, instead of their ids")
    private @Nullable String region;

    /** Returns the ids, separated by commas. */
    String resolve(ApiClient api) {
        if (ids.isEmpty() == (region == null)) {
            throw new UsageException("give either the ID of each member, or --region");
        }
        if (region == null) {
            return String.join(",", ids);
        }
        Map<String, List<ClusterDocument.Member>> regions = api.status().membersByRegion();
        List<ClusterDocument.Member> members = regions.get(region);
        if (members == null) {
            throw new ProblemException(
                    "not-found: there is no region '%s'; the cluster has %s"
                            .formatted(region, regions.keySet()));
        }
        return String.join(",", members.stream().map(ClusterDocument.Member::id).toList());
    }
}
