package coterie.cli.api;

import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.document.TokensDocument;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** What a cluster allows without an access token. */
public record AnonymousAccess(List<String> roles) {

    /** The usual way to protect an open cluster, as the end of a sentence. */
    public static final String CREATE_TOKEN =
            "'coterie token create NAME --role admin', and run the command with that token.";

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

    /** Whether the name of a bucket or table is readable. */
    public boolean reads(String name) {
        return roles.stream().anyMatch(role -> Grant.parse(role).allows(Grant.Role.READ, name));
    }

    /**
     * Explains why data is not copied into a cluster.
     *
     * @param opened the titles of the protected buckets and tables that anybody could read there
     * @param remedy how to protect that cluster if it has no tokens yet
     */
    public static String describe(List<String> opened, ApiClient target, String remedy) {
        return """
        the old cluster protected the %s%s, which anybody could read here without an access token.
        To protect it, %s
        To copy the data unprotected, as for a drill, use --allow-open.\
        """
                .formatted(
                        opened.getFirst(),
                        opened.size() == 1 ? "" : " and " + (opened.size() - 1) + " more",
                        holders(target).isEmpty()
                                ? remedy
                                : "revoke 'anonymous', or create it again with fewer roles.");
    }

    /** Empty unless the caller is an admin. */
    private static List<TokensDocument.Holder> holders(ApiClient api) {
        ApiClient.ApiResponse response = api.get("/v1/tokens");
        return response.status() == 401 || response.status() == 403
                ? List.of()
                : response.as(TokensDocument.class).tokens();
    }
}
