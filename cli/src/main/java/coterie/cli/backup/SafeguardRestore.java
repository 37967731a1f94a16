package coterie.cli.backup;

import coterie.cli.api.AnonymousAccess;
import coterie.cli.api.AnonymousAccess.Copy;
import coterie.cli.api.ProblemException;
import coterie.cli.api.TargetCluster;
import coterie.cli.backup.store.BackupManifest;
import coterie.cluster.metadata.Credential;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Restores access tokens and raises fencing tokens before any data arrives. */
record SafeguardRestore(TargetCluster cluster, BackupManifest manifest) {

    private List<BackupManifest.Token> tokens() {
        return manifest.safeguards().tokens();
    }

    void run(RestoreSelection selection, ClusterRestore.Options options) {
        if (options.restoresTokens()) {
            restoreTokens();
        }
        if (!cluster.id().equals(manifest.cluster())) {
            if (!options.restoresTokens()) {
                warnAboutAccess();
            } else if (!options.allowsOpen()) {
                requireProtection(selection, "only access tokens were restored");
            }
            cluster.raiseFencingFloor(
                    manifest.safeguards().fencingFloor(),
                    Instant.parse(manifest.takenAt()).toEpochMilli());
        }
    }

    /** Fails if anybody could read data that needed an access token in the backup's cluster. */
    void requireProtection(RestoreSelection selection, String outcome) {
        if ((tokens().isEmpty() && !manifest.safeguards().rootToken())
                || cluster.id().equals(manifest.cluster())) {
            return;
        }
        AnonymousAccess before =
                new AnonymousAccess(
                        tokens().stream()
                                .filter(token -> token.name().equals(Credential.ANONYMOUS))
                                .flatMap(token -> token.roles().stream())
                                .toList());
        before.requireProtection(
                cluster.api(),
                selection.entries().stream()
                        .map(entry -> new Copy(entry.source(), entry.target(), entry.title()))
                        .toList(),
                "not-restored: " + outcome,
                tokens().isEmpty()
                        ? "run"
                        : "add --tokens and use an admin token of the backup. Or run");
    }

    private void restoreTokens() {
        if (tokens().isEmpty()) {
            throw new ProblemException(
                    "not-restored: the backup has no access tokens; create them with 'token create',"
                            + " and leave out --tokens");
        }
        JsonNode kept = cluster.post("/v1/tokens", Map.of("tokens", tokens())).path("kept");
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
        if (cluster.api().caller().path("name").asString().equals(Credential.ANONYMOUS)) {
            warn(
                    "the restored data can be read and changed without an access token; "
                            + (tokens().isEmpty() ? "see 'coterie token create --help'" : missing));
        } else if (!tokens().isEmpty()) {
            warn(missing);
        }
    }

    private static void warn(String text) {
        System.err.println("coterie: warning: " + text);
    }
}
