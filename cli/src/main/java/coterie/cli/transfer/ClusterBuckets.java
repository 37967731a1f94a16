package coterie.cli.transfer;

import coterie.cli.api.AnonymousAccess;
import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.api.Regions;
import coterie.cli.api.RequestException;
import coterie.cli.api.TargetCluster;
import coterie.cli.transfer.ExportIndex.BucketPart;
import coterie.cluster.bucket.BucketProperties;
import coterie.document.BucketsDocument;
import coterie.document.ClusterDocument;
import coterie.http.ExportDocuments;
import coterie.http.admin.BackupSource;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Finds the buckets of a cluster. Each member knows only the buckets of its own keys. */
final class ClusterBuckets {

    /** Slightly longer than a member caches its report for {@code /v1/buckets}. */
    private static final Duration REPORT_CACHE_WAIT = Duration.ofMillis(5_100);

    /** A member cuts off its report at this many buckets. */
    private static final int MAX_REPORTED_BUCKETS = 2_000;

    private final ApiClient api;
    private final Regions regions;
    private final SortedSet<BucketPart> parts =
            new TreeSet<>(
                    Comparator.comparing(BucketPart::bucket).thenComparing(BucketPart::strong));
    private final Map<String, JsonNode> properties = new TreeMap<>();
    private final SortedSet<String> unreachableMembers = new TreeSet<>();

    /**
     * @param allowsUnreachableMembers whether members may be down
     */
    ClusterBuckets(MemberClients clients, boolean allowsUnreachableMembers)
            throws InterruptedException {
        this.api = clients.anyNode();
        SortedMap<String, String> members = api.memberAddresses();
        this.regions = new Regions(api.status());
        for (ClusterDocument.Member member : regions.cluster().members()) {
            if (!member.reachable() && members.remove(member.id()) != null) {
                unreachableMembers.add(member.id());
            }
        }
        if (!unreachableMembers.isEmpty() && !allowsUnreachableMembers) {
            throw new ProblemException(
                    "not-exported: these members are unreachable: "
                            + String.join(", ", unreachableMembers)
                            + (regions.unreachable().isEmpty()
                                    ? ""
                                    : " (all of "
                                            + String.join(" and ", regions.unreachable())
                                            + ")")
                            + "; start them, or use --allow-missing");
        }
        try {
            members.forEach((id, address) -> addBucketsOf(clients.connect(id, address)));
        } catch (RequestException e) {
            if (!addFromClusterListing()) {
                throw e;
            }
        }
    }

    Regions regions() {
        return regions;
    }

    SortedSet<String> unreachableMembers() {
        return unreachableMembers;
    }

    ExportIndex newExportIndex(Map<String, TableDefinition> tables) {
        return ExportIndex.begin(
                api.clusterId(),
                properties,
                tables,
                TargetCluster.fencingFloorOf(api),
                !api.getJson("/v1/cluster/upgrade").has("becomingStrict"),
                AnonymousAccess.of(api),
                parts);
    }

    private void addBucketsOf(ApiClient member) {
        BackupSource.Buckets buckets =
                member.withTimeout(ApiClient.LONGEST_TIMEOUT)
                        .get("/v1/node/buckets")
                        .as(BackupSource.Buckets.class);
        buckets.ordinary().forEach(name -> parts.add(new BucketPart(name, false)));
        buckets.strong().forEach(name -> parts.add(new BucketPart(name, true)));
        buckets.configured()
                .forEach(name -> properties.computeIfAbsent(name, api::bucketProperties));
    }

    /**
     * Falls back to the cluster-wide bucket list when members cannot be reached directly, as behind
     * a load balancer or a tunnel. Returns whether the list is complete.
     */
    private boolean addFromClusterListing() throws InterruptedException {
        if (api.get("/v1/buckets").status() != 200) {
            return false;
        }
        // The first response may lack a bucket that was created just before the export.
        Thread.sleep(REPORT_CACHE_WAIT);
        BucketsDocument list = api.get("/v1/buckets").as(BucketsDocument.class);
        JsonMapper json = JsonMapper.shared();
        JsonNode defaults = json.valueToTree(ExportDocuments.properties(BucketProperties.DEFAULT));
        for (BucketsDocument.Bucket bucket : list.buckets()) {
            parts.add(new BucketPart(bucket.name(), bucket.strong()));
            if (bucket.strong()) {
                continue;
            }
            JsonNode bucketProperties = json.valueToTree(bucket.properties());
            if (!bucketProperties.equals(defaults)) {
                properties.put(bucket.name(), bucketProperties);
            }
        }
        return list.complete()
                || (!unreachableMembers.isEmpty() && isCompleteExceptForDownMembers());
    }

    /**
     * The bucket list does not say why it is incomplete, so this checks that all other members have
     * reported and that no report was truncated.
     */
    private boolean isCompleteExceptForDownMembers() {
        for (JsonNode node : api.getJson("/v1/cluster/load").path("nodes")) {
            if (!node.path("state").asString().equals("ok")
                    && !unreachableMembers.contains(node.path("id").asString())) {
                return false;
            }
        }
        return parts.size() < MAX_REPORTED_BUCKETS;
    }
}
