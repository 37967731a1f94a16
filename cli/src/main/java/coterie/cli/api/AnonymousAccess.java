package coterie.cli.api;

import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.document.TokensDocument;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** What a cluster allows without an access token. */
public record AnonymousAccess(List<String> roles) {

    private static final String CREATE_TOKEN =
            " 'coterie token create NAME --role admin', and run the command with that token.";

    /** A bucket or table, by its names in the old and the new cluster. */
    public record Copy(String source, String target, String title) {}

    /** Asks a cluster. It shows the roles only to an admin, and to the anonymous caller. */
    public static AnonymousAccess of(ApiClient api) {
        JsonNode caller = api.caller();
        return new AnonymousAccess(
                caller.path("name").asString().equals(Credential.ANONYMOUS)
                        ? caller.path("roles").valueStream().map(JsonNode::asString).toList()
                        : holders(api).stream()
                                .filter(holder -> holder.name().equals(Credential.ANONYMOUS))
                                .flatMap(holder -> holder.roles().stream())
                                .toList());
    }

    private boolean reads(String name) {
        return roles.stream().anyMatch(role -> Grant.parse(role).allows(Grant.Role.READ, name));
    }

    /**
     * Fails if anybody could read a copy in the new cluster, and this access did not allow that.
     *
     * @param problem the code and the outcome, which begin the message
     * @param remedy precedes the command that creates the new cluster's first token
     */
    public void requireProtection(ApiClient api, List<Copy> copies, String problem, String remedy) {
        AnonymousAccess now = of(api);
        List<String> opened =
                copies.stream()
                        .filter(copy -> !reads(copy.source()) && now.reads(copy.target()))
                        .map(Copy::title)
                        .distinct()
                        .toList();
        if (opened.isEmpty()) {
            return;
        }
        throw new ProblemException(
                """
                %s, because the old cluster protected the %s%s, which anybody could read here without an access token.
                To protect it, %s
                To copy the data unprotected, as for a drill, use --allow-open.\
                """
                        .formatted(
                                problem,
                                opened.getFirst(),
                                opened.size() == 1 ? "" : " and " + (opened.size() - 1) + " more",
                                holders(api).isEmpty()
                                        ? remedy + CREATE_TOKEN
                                        : "revoke 'anonymous', or create it again with fewer roles."));
    }

    /** Empty unless the caller is an admin. */
    private static List<TokensDocument.Holder> holders(ApiClient api) {
        ApiClient.ApiResponse response = api.get("/v1/tokens");
        return response.status() == 401 || response.status() == 403
                ? List.of()
                : response.as(TokensDocument.class).tokens();
    }
}
