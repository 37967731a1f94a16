package coterie.http.admin;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.membership.log.MetadataLogView;
import coterie.cluster.metadata.MemberDirectories;
import coterie.document.ClusterDocument;
import coterie.document.RingDocument;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Json;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.Numbers;
import coterie.http.protocol.Problem;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.storage.row.StoredRecord;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Handles the read-only endpoints under {@code /v1/cluster}. */
public record ClusterRoutes(
        ClusterView cluster,
        ClusterChanges changes,
        ClusterId clusterId,
        MemberAddresses addresses,
        ChangeProgress progress) {

    /** The members, and how this node sees them. */
    public void status(HttpExchange exchange) {
        Ring ring = cluster.ring();
        ClusterId metadataId = cluster.metadata().id();
        MetadataLogView metadataLog = changes.metadataLog();
        NodeId leader = metadataLog.leader();
        Membership membership = cluster.metadata().membership();
        ClusterDocument document =
                new ClusterDocument(
                        (metadataId == null ? clusterId : metadataId).value(),
                        ring.epoch().value(),
                        ring.partitioner().partitions(),
                        leader == null ? null : leader.value(),
                        members(ring, membership, metadataLog),
                        progress.change(),
                        names(membership.pendingDrops().keySet()),
                        progress.transfers(),
                        cluster.self().value(),
                        names(membership.formerMembers()),
                        behind(membership.missedChanges()));
        exchange.sendJson(200, document);
    }

    private static ClusterDocument.@Nullable Behind behind(MissedChanges missed) {
        return missed.uncompared().isEmpty()
                ? null
                : new ClusterDocument.Behind(names(missed.uncompared().keySet()), missed.maxN());
    }

    /** Lists all members, including those that are joining or leaving. */
    private List<ClusterDocument.Member> members(
            Ring ring, Membership membership, MetadataLogView metadataLog) {
        Map<NodeId, Integer> partitionCounts = new TreeMap<>();
        ring.ownersByRegion().stream()
                .flatMap(List::stream)
                .forEach(owner -> partitionCounts.merge(owner, 1, Integer::sum));
        List<ClusterDocument.Member> members = new ArrayList<>();
        membership
                .states()
                .forEach((id, state) -> {
                    Member member = membership.member(id);
                    boolean isReachable = id.equals(cluster.self()) || cluster.isReachable(id);
                    members.add(
                            new ClusterDocument.Member(
                                    id.value(),
                                    addresses.http(id),
                                    addresses.peer(id),
                                    member == null ? null : zone(member),
                                    membership.regionOf(id),
                                    member == null ? null : member.weight(),
                                    Json.enumLabel(state),
                                    metadataLog.voters().contains(id),
                                    isReachable,
                                    partitionCounts.getOrDefault(id, 0),
                                    isReachable ? Json.enumLabel(cluster.healthOf(id)) : null,
                                    takeover(id)));
                });
        return members;
    }

    private ClusterDocument.@Nullable Takeover takeover(NodeId member) {
        MemberDirectories.Registration last =
                cluster.metadata().directories().lastTakeoverOf(member);
        HexFormat hex = HexFormat.of();
        return last == null
                ? null
                : new ClusterDocument.Takeover(
                        Instant.ofEpochMilli(last.sinceMillis()).toString(),
                        hex.toHexDigits(last.current()),
                        last.replaced().stream()
                                .map(id -> hex.toHexDigits(id.longValue()))
                                .toList());
    }

    /**
     * An initial member has the default zone in the metadata until a ring change sets one, so this
     * node reports its own zone from its settings.
     */
    private String zone(Member member) {
        boolean usesLocalZone =
                member.id().equals(cluster.self()) && member.zone().equals(Member.DEFAULT_ZONE);
        return usesLocalZone ? addresses.localZone() : member.zone();
    }

    /** Every partition's primaries under the default N, in the global list or in one region. */
    public void ring(HttpExchange exchange, RequestTarget target) {
        String region = parseRegion(target.parseAllowedParameters(Set.of("region")));
        Topology topology = cluster.topology();
        Ring ring = topology.readRing();
        int n = Math.min(BucketProperties.DEFAULT.n(), cluster.eligibleOwnerCount());
        List<RingDocument.Partition> partitions = new ArrayList<>();
        for (PartitionId partition : ring.partitioner().all()) {
            List<PreferenceList> preferenceLists =
                    region == null
                            ? topology.writePreferenceLists(partition, n)
                            : topology.localWritePreferenceLists(partition, n, region);
            partitions.add(
                    new RingDocument.Partition(
                            partition.value(),
                            names(preferenceLists.getFirst().primaries()),
                            preferenceLists.size() > 1
                                    ? names(preferenceLists.getLast().primaries())
                                    : List.of()));
        }
        exchange.sendJson(
                200, new RingDocument(ring.epoch().value(), n, progress.change(), partitions));
    }

    /** Returns the primaries and fallbacks of a key. */
    public void preferenceList(HttpExchange exchange, RequestTarget target) {
        QueryParameters parameters =
                target.parseAllowedParameters(Set.of("bucket", "key", "n", "region"));
        String bucketText = new String(required(parameters, "bucket"), StandardCharsets.UTF_8);
        String bucket = KeyPath.bucket(bucketText, 0, bucketText.length());
        byte[] keyBytes = required(parameters, "key");
        if (keyBytes.length == 0) {
            throw RequestRejectedException.badRequest(
                    "query parameter key is empty: 1 to " + Key.MAX_KEY_BYTES + " bytes");
        }
        if (keyBytes.length > Key.MAX_KEY_BYTES) {
            throw new RequestRejectedException(
                    KeyPath.tooLong("a key of " + keyBytes.length + " bytes", Key.MAX_KEY_BYTES));
        }
        Ring ring = cluster.ring();
        PartitionId partition = ring.partitioner().of(Key.of(bucket, keyBytes));
        int n = parseN(cluster, parameters, cluster.metadata().bucket(bucket));
        String region = parseRegion(parameters);
        PreferenceList list =
                region == null
                        ? ring.preferenceList(partition, n)
                        : ring.localPreferenceList(partition, n, region);
        exchange.sendJson(
                200,
                new RingDocument.Replicas(
                        ring.epoch().value(),
                        partition.value(),
                        names(list.primaries()),
                        names(list.fallbacks())));
    }

    private @Nullable String parseRegion(QueryParameters parameters) {
        String region = parameters.text("region");
        if (region == null) {
            return null;
        }
        Set<String> regions = cluster.metadata().membership().membersByRegion().keySet();
        if (!regions.contains(region)) {
            throw parameters.invalid("region", "one of " + regions);
        }
        return region;
    }

    private static byte[] required(QueryParameters parameters, String name) {
        byte[] value = parameters.values().get(name);
        if (value == null) {
            throw RequestRejectedException.badRequest("query parameter " + name + " is missing");
        }
        return value;
    }

    /** Parses the query parameter n, or returns the default if it is absent. */
    static int parseN(ClusterView cluster, QueryParameters parameters, BucketProperties defaults) {
        int members = cluster.eligibleOwnerCount();
        String value = parameters.text("n");
        if (value == null) {
            return Math.min(defaults.n(), members);
        }
        int n = Numbers.parseNonNegative(value);
        if (n < 0) {
            throw parameters.invalid("n", "a number");
        }
        int maxN = Math.min(members, StoredRecord.MAX_REPLICA_COUNT);
        if (n < 1 || n > maxN) {
            throw new RequestRejectedException(
                    Problem.invalidQuorum(
                            "n is "
                                    + value
                                    + ", but must be from 1 to "
                                    + maxN
                                    + " (the number of members is "
                                    + members
                                    + ")",
                            new BigInteger(value),
                            defaults.r().resolve(Math.clamp(n, 1, maxN)),
                            defaults.w().resolve(Math.clamp(n, 1, maxN)),
                            members));
        }
        return n;
    }

    private static List<String> names(Collection<NodeId> nodes) {
        return nodes.stream().map(NodeId::value).toList();
    }
}
