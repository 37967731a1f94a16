package coterie.cli.backup;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.replication.membership.metadata.Credential;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Restores access tokens and raises fencing tokens before any data arrives, or warns. */
record SafeguardRestore(TargetCluster cluster, BackupManifest manifest) {

    private List<BackupManifest.Token> tokens() {
        BackupManifest.Safeguards safeguards = manifest.safeguards();
        return safeguards == null ? List.of() : safeguards.tokens();
    }

    void run(boolean restoresTokens) throws InterruptedException {
        if (restoresTokens) {
            restoreTokens();
        }
        if (!cluster.id().equals(manifest.cluster())) {
            if (!restoresTokens) {
                warnAboutAccess();
            }
            raiseFencingFloor();
        }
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
        JsonNode caller =
                ResponseJson.parse(
                        cluster.api().get("/v1/caller").requireSuccessOrNotFound().body());
        // Even a backup without tokens may come from a cluster that had a root token.
        if (caller.path("name").asText(Credential.ANONYMOUS).equals(Credential.ANONYMOUS)) {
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
