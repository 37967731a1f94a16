package coterie.cli.backup;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.http.edge.Json;
import coterie.replication.membership.metadata.Credential;
import coterie.replication.strong.lock.FencingFloor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Restores access tokens and raises fencing tokens before any data arrives, or warns. */
record SafeguardRestore(TargetCluster cluster, BackupManifest manifest) {

    private static final String FLOOR_PATH = "/v1/cluster/fencing-floor";

    /** A new cluster needs a moment to make its version final. */
    private static final int MAX_UPGRADE_POLLS = 50;

    private static final Duration POLL_PAUSE = Duration.ofMillis(200);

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
        JsonNode kept = post("/v1/tokens", Map.of("tokens", tokens())).path("kept");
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
        long floor =
                FencingFloor.at(
                        System.currentTimeMillis(),
                        safeguards == null ? 0 : safeguards.fencingFloor(),
                        Instant.parse(manifest.takenAt()).toEpochMilli());
        try {
            var _ = post(FLOOR_PATH, Map.of("floor", floor));
            cluster.awaitOnEachMember(
                    node -> node.getJson(FLOOR_PATH).path("floor").asLong() >= floor);
        } catch (ProblemException e) {
            if (!e.hasCode("forbidden") && !e.isMissingRoute() && !e.isUpgradePending()) {
                throw e;
            }
            warn(
                    "locks may repeat the old cluster's fencing tokens, because raising them needs the"
                            + " role admin:* and a final upgrade to 0.5");
        }
    }

    private JsonNode post(String path, Object body) throws InterruptedException {
        for (int poll = 1; ; poll++) {
            ApiClient.ApiResponse response =
                    cluster.api().request("POST", path, cluster.timeoutHeaders(), Json.bytes(body));
            if (!response.isProblem("not-ready") || poll == MAX_UPGRADE_POLLS) {
                return ResponseJson.parse(response.requireSuccess().body());
            }
            Thread.sleep(POLL_PAUSE);
        }
    }

    private static void warn(String text) {
        System.err.println("coterie: warning: " + text);
    }
}
