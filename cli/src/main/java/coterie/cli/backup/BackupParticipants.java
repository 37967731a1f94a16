package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.api.UnreachableException;
import coterie.document.ClusterDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * The members that take part in a cluster backup.
 *
 * @param clients a client for each of them, by its id
 */
record BackupParticipants(SortedMap<String, ApiClient> clients) {

    private static final int MAX_CONCURRENT_PROBES = 64;

    /**
     * @param client null if the member cannot take part
     */
    private record Probe(
            ClusterDocument.Member member, @Nullable ApiClient client, String problem) {}

    /**
     * Probes the members at once, because each one behind a broken link takes a whole timeout.
     *
     * @param leftOut the members that count as missing even if they respond, each with the reason
     */
    static BackupParticipants find(
            ClusterDocument cluster,
            MemberClients clients,
            boolean allowsMissing,
            Map<String, String> leftOut) {
        List<Probe> probes =
                cluster.members().stream()
                        .filter(member -> !member.state().equals("removed"))
                        .gather(
                                Gatherers.mapConcurrent(
                                        MAX_CONCURRENT_PROBES,
                                        member -> probe(member, clients, leftOut.get(member.id()))))
                        .toList();
        SortedMap<String, ApiClient> participants = new TreeMap<>();
        List<String> missing = new ArrayList<>();
        SortedSet<String> missingRegions = new TreeSet<>();
        probes.forEach(probe -> missingRegions.add(probe.member().region()));
        for (Probe probe : probes) {
            if (probe.client() == null) {
                missing.add(probe.problem());
            } else {
                participants.put(probe.member().id(), probe.client());
                missingRegions.remove(probe.member().region());
            }
        }
        if (participants.isEmpty()) {
            throw new ProblemException("backup-failed: " + String.join("\n", missing));
        }
        for (String region : missingRegions) {
            missing.add(
                    "the region "
                            + region
                            + " is cut off or down, with the writes that it has not sent to another region");
        }
        if (!missing.isEmpty() && !allowsMissing) {
            throw new ProblemException(
                    "backup-failed: "
                            + String.join("\n", missing)
                            + "\nuse --allow-missing to back up the other members");
        }
        missing.forEach(reason -> System.err.println("coterie: warning: left out: " + reason));
        return new BackupParticipants(participants);
    }

    private static Probe probe(
            ClusterDocument.Member member,
            MemberClients clients,
            @Nullable String reasonToLeaveOut) {
        if (reasonToLeaveOut != null) {
            return new Probe(member, null, reasonToLeaveOut);
        }
        try {
            ApiClient client =
                    clients.connect(member.id(), Objects.requireNonNullElse(member.http(), ""));
            requireCanTakePart(member.id(), client);
            return new Probe(member, client, "");
        } catch (ProblemException e) {
            if (e.isAccessDenied()) {
                throw e;
            }
            return new Probe(member, null, String.valueOf(e.getMessage()));
        } catch (UnreachableException e) {
            return new Probe(
                    member, null, "unreachable: " + member.id() + " (" + e.getMessage() + ")");
        }
    }

    /** Cancelling an unknown attempt does nothing, but needs the role. */
    private static void requireCanTakePart(String member, ApiClient client) {
        client.request("DELETE", "/v1/node/backups/none", Map.of(), null).requireSuccess();
        // A node that is cut off is not ready, but accepts requests, and then names its region.
        ApiClient.ApiResponse readiness = client.get("/health/ready");
        if (readiness.status() != 200 && readiness.header("Coterie-Region") == null) {
            throw new ProblemException(member + " is starting or stopping");
        }
    }

    /** Tells the members that the backup is complete. */
    void reportCompletion() {
        clients.forEach((member, client) -> {
            try {
                client.request("POST", "/v1/node/backup/completed", Map.of(), null)
                        .requireSuccess();
            } catch (RequestException e) {
                System.err.println(
                        "coterie: warning: %s has not recorded the backup: %s"
                                .formatted(member, e.getMessage()));
            }
        });
    }
}
