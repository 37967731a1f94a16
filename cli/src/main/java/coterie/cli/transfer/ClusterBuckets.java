package coterie.cli.transfer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.cli.transfer.ExportIndex.Part;
import coterie.http.ExportDocuments;
import coterie.http.admin.BackupSource;
import coterie.http.document.BucketsDocument;
import coterie.http.document.ClusterDocument;
import coterie.replication.api.BucketProperties;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Finds the buckets of a cluster. Each member knows only the buckets of its own keys. */
final class ClusterBuckets {

    /** Longer than a member reuses its report for {@code /v1/buckets}. */
    private static final Duration REPORT_REUSE = Duration.ofMillis(5_100);

    /** A member cuts off its report at this many buckets. */
    private static final int MAX_REPORTED_BUCKETS = 2_000;

    private final ApiClient any;
    private final SortedSet<Part> parts =
            new TreeSet<>(Comparator.comparing(Part::bucket).thenComparing(Part::strong));
    private final Map<String, JsonNode> properties = new TreeMap<>();
    private final SortedSet<String> missing = new TreeSet<>();

    /**
     * @param allowsMissing whether members may be down
     */
    ClusterBuckets(MemberClients clients, boolean allowsMissing) throws InterruptedException {
        this.any = clients.any();
        SortedMap<String, String> members = any.members();
        for (ClusterDocument.Member member : any.status().members()) {
            if (!member.reachable() && members.remove(member.id()) != null) {
                missing.add(member.id());
            }
        }
        if (!missing.isEmpty() && !allowsMissing) {
            throw new ProblemException(
                    "not-exported: these members are unreachable: "
                            + String.join(", ", missing)
                            + "; start them, or use --allow-missing");
        }
        try {
            members.forEach((id, address) -> askMember(clients.connect(id, address)));
        } catch (ProblemException | UnreachableException e) {
            if (!askThroughGivenNode()) {
                throw e;
            }
        }
    }

    /** The members that are down. */
    SortedSet<String> missing() {
        return missing;
    }

    ExportIndex export() {
        return ExportIndex.begin(any.cluster(), properties, parts.stream().toList());
    }

    private void askMember(ApiClient member) {
        BackupSource.Buckets held =
                member.withTimeout(ApiClient.LONGEST_TIMEOUT)
                        .get("/v1/node/buckets")
                        .as(BackupSource.Buckets.class);
        held.ordinary().forEach(name -> parts.add(new Part(name, false)));
        held.strong().forEach(name -> parts.add(new Part(name, true)));
        held.configured().forEach(name -> properties.computeIfAbsent(name, any::properties));
    }

    /** For a cluster behind a load balancer or a tunnel. Returns whether the list is complete. */
    private boolean askThroughGivenNode() throws InterruptedException {
        ApiClient.ApiResponse first = any.get("/v1/buckets");
        if (first.status() != 200 || !ResponseJson.parse(first.body()).has("buckets")) {
            return false;
        }
        // The first response may lack a bucket that was created just before the export.
        Thread.sleep(REPORT_REUSE);
        BucketsDocument list = any.get("/v1/buckets").as(BucketsDocument.class);
        JsonMapper json = new JsonMapper();
        JsonNode defaults = json.valueToTree(ExportDocuments.properties(BucketProperties.DEFAULT));
        for (BucketsDocument.Bucket bucket : list.buckets()) {
            parts.add(new Part(bucket.name(), bucket.strong()));
            if (bucket.strong()) {
                continue;
            }
            // Version 0.2.0 does not list the properties.
            JsonNode own =
                    bucket.properties() == null
                            ? any.properties(bucket.name())
                            : json.valueToTree(bucket.properties());
            if (!own.equals(defaults)) {
                properties.put(bucket.name(), own);
            }
        }
        return list.complete() || (!missing.isEmpty() && onlyMissingAreAbsent());
    }

    /** The list does not say why it is incomplete, so the other causes are ruled out. */
    private boolean onlyMissingAreAbsent() {
        for (JsonNode node : any.document("/v1/cluster/load").path("nodes")) {
            if (!node.path("state").asText().equals("ok")
                    && !missing.contains(node.path("id").asText())) {
                return false;
            }
        }
        return parts.size() < MAX_REPORTED_BUCKETS;
    }
}
