package coterie.cli.backup;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.http.document.TokensDocument;
import coterie.replication.membership.metadata.Credential;
import coterie.replication.membership.metadata.Grant;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Restores access tokens and raises fencing tokens before any data arrives. */
record SafeguardRestore(TargetCluster cluster, BackupManifest manifest) {

    private List<BackupManifest.Token> tokens() {
        BackupManifest.Safeguards safeguards = manifest.safeguards();
        return safeguards == null ? List.of() : safeguards.tokens();
    }

    void run(RestoreSelection selection, ClusterRestore.Options options)
            throws InterruptedException {
        if (options.restoresTokens()) {
            restoreTokens();
        }
        if (!cluster.id().equals(manifest.cluster())) {
            if (!options.restoresTokens()) {
                warnAboutAccess();
            } else if (!options.allowsOpen()) {
                requireProtection(selection, "only access tokens were restored");
            }
            raiseFencingFloor();
        }
    }

    /** Fails if anybody could read data that needed an access token in the backup's cluster. */
    void requireProtection(RestoreSelection selection, String outcome) {
        BackupManifest.Safeguards safeguards = manifest.safeguards();
        if (safeguards == null
                || (tokens().isEmpty() && !safeguards.rootToken())
                || cluster.id().equals(manifest.cluster())) {
            return;
        }
        List<Grant> before =
                tokens().stream()
                        .filter(token -> token.name().equals(Credential.ANONYMOUS))
                        .flatMap(token -> token.roles().stream())
                        .map(Grant::parse)
                        .toList();
        List<Grant> now = anonymousGrants();
        List<String> opened =
                selection.entries().stream()
                        .filter(entry ->
                                !reads(before, entry.source()) && reads(now, entry.target()))
                        .map(RestoreSelection.Entry::title)
                        .toList();
        if (opened.isEmpty()) {
            return;
        }
        throw new ProblemException(
                """
                not-restored: %s, because the backup's cluster protected the %s%s, \
                which anybody could read here without an access token.
                %s
                To restore the data unprotected, as for a drill, use --allow-open.\
                """
                        .formatted(
                                outcome,
                                opened.getFirst(),
                                opened.size() == 1 ? "" : " and " + (opened.size() - 1) + " more",
                                remedy()));
    }

    private String remedy() {
        String create =
                "'coterie token create NAME --role admin', and run the command with that token.";
        if (!holders().isEmpty()) {
            return "To protect it, revoke 'anonymous', or create it again with fewer roles.";
        }
        return tokens().isEmpty()
                ? "To protect it, run " + create
                : "To protect it, add --tokens and use an admin token of the backup. Or run "
                        + create;
    }

    private static boolean reads(List<Grant> grants, String bucket) {
        return grants.stream().anyMatch(grant -> grant.allows(Grant.Role.READ, bucket));
    }

    private List<Grant> anonymousGrants() {
        JsonNode caller = cluster.api().caller();
        Stream<String> roles =
                isAnonymous(caller)
                        ? caller.path("roles").valueStream().map(JsonNode::asText)
                        : holders().stream()
                                .filter(holder -> holder.name().equals(Credential.ANONYMOUS))
                                .flatMap(holder -> holder.roles().stream());
        return roles.map(Grant::parse).toList();
    }

    /** Empty unless the caller is an admin. */
    private List<TokensDocument.Holder> holders() {
        ApiClient.ApiResponse response = cluster.api().get("/v1/tokens");
        return response.status() == 401 || response.status() == 403
                ? List.of()
                : response.as(TokensDocument.class).tokens();
    }

    private static boolean isAnonymous(JsonNode caller) {
        return caller.path("name").asText(Credential.ANONYMOUS).equals(Credential.ANONYMOUS);
    }

    private void restoreTokens() throws InterruptedException {
        if (tokens().isEmpty()) {
            throw new ProblemException(
                    "not-restored: the backup has no access tokens; create them with 'token create',"
                            + " and leave out --tokens");
        }
        JsonNode kept = cluster.setup().post("/v1/tokens", Map.of("tokens", tokens())).path("kept");
        if (kept.isEmpty()) {
            System.err.println(
                    "restored "
                            + RestoreSelection.count(tokens().size(), "access token")
                            + ", including any that were revoked since the backup");
        } else {
            warn(
                    "the access tokens were restored, except for these names, which are taken: "
                            + kept);
        }
    }

    private void warnAboutAccess() {
        String missing =
                "the backup has %s, which only --tokens restores"
                        .formatted(RestoreSelection.count(tokens().size(), "access token"));
        // Even an older backup without tokens may come from a cluster that had a root token.
        if (isAnonymous(cluster.api().caller())) {
            warn(
                    "the restored data can be read and changed without an access token; "
                            + (tokens().isEmpty() ? "see 'coterie token create --help'" : missing));
        } else if (!tokens().isEmpty()) {
            warn(missing);
        }
    }

    private void raiseFencingFloor() throws InterruptedException {
        BackupManifest.Safeguards safeguards = manifest.safeguards();
        cluster.setup()
                .raiseFencingFloor(
                        safeguards == null ? 0 : safeguards.fencingFloor(),
                        Instant.parse(manifest.takenAt()).toEpochMilli());
    }

    private static void warn(String text) {
        System.err.println("coterie: warning: " + text);
    }
}
