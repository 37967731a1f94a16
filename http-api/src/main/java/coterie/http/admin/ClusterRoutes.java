package coterie.http.admin;

import coterie.http.document.ClusterDocument;
import coterie.http.document.RingDocument;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Json;
import coterie.http.edge.KeyPath;
import coterie.http.edge.Numbers;
import coterie.http.edge.Problem;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.BucketProperties;
import coterie.replication.membership.ClusterChanges;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.MetadataLogView;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.storage.StoredRecord;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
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
        ClusterId own = cluster.agreed().id();
        MetadataLogView metadataLog = changes.metadataLog();
        NodeId leader = metadataLog.leader();
        Membership membership = cluster.agreed().membership();
        ClusterDocument document =
                new ClusterDocument(
                        (own == null ? clusterId : own).value(),
                        ring.epoch().value(),
                        ring.partitioner().partitions(),
                        leader == null ? null : leader.value(),
                        members(ring, membership, metadataLog),
                        progress.change(),
                        names(membership.dropping().keySet()),
                        progress.transfers());
        exchange.json(200, document);
    }

    /** All of them, those that come or go among them. */
    private List<ClusterDocument.Member> members(
            Ring ring, Membership membership, MetadataLogView metadataLog) {
        Map<NodeId, Integer> owned = new TreeMap<>();
        ring.owners().forEach(owner -> owned.merge(owner, 1, Integer::sum));
        List<ClusterDocument.Member> members = new ArrayList<>();
        membership
                .states()
                .forEach((id, state) -> {
                    Member member = membership.member(id);
                    members.add(
                            new ClusterDocument.Member(
                                    id.value(),
                                    addresses.http(id),
                                    addresses.peer(id),
                                    member == null ? null : zone(member),
                                    member == null ? null : member.weight(),
                                    Json.label(state),
                                    metadataLog.voters().contains(id),
                                    id.equals(cluster.self()) || cluster.isReachable(id),
                                    owned.getOrDefault(id, 0)));
                });
        return members;
    }

    /** A founder's zone is its own affair until the members agree on another. */
    private String zone(Member member) {
        boolean isOwn =
                member.id().equals(cluster.self()) && member.zone().equals(Member.DEFAULT_ZONE);
        return isOwn ? addresses.ownZone() : member.zone();
    }

    /** Every partition's primaries under the default N. */
    public void ring(HttpExchange exchange) {
        Topology topology = cluster.topology();
        Ring ring = topology.reads();
        int n = Math.min(BucketProperties.DEFAULT.n(), cluster.claimants());
        List<RingDocument.Partition> partitions = new ArrayList<>();
        for (PartitionId partition : ring.partitioner().all()) {
            List<PreferenceList> lists = topology.writeLists(partition, n);
            partitions.add(
                    new RingDocument.Partition(
                            partition.value(),
                            names(ring.preferenceList(partition, n).primaries()),
                            lists.size() > 1 ? names(lists.getLast().primaries()) : List.of()));
        }
        exchange.json(
                200, new RingDocument(ring.epoch().value(), n, progress.change(), partitions));
    }

    /** Who holds a key. */
    public void preferenceList(HttpExchange exchange, RequestTarget target) {
        Map<String, byte[]> parameters = target.parameters(Set.of("bucket", "key", "n"));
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
        PreferenceList list =
                ring.preferenceList(
                        partition,
                        n(cluster, parameters.get("n"), cluster.agreed().bucket(bucket)));
        exchange.json(
                200,
                new RingDocument.Replicas(
                        ring.epoch().value(),
                        partition.value(),
                        names(list.primaries()),
                        names(list.fallbacks())));
    }

    private static byte[] required(Map<String, byte[]> parameters, String name) {
        byte[] value = parameters.get(name);
        if (value == null) {
            throw RequestRejectedException.badRequest("query parameter " + name + " is missing");
        }
        return value;
    }

    /** The N that a query names, or else the default. */
    static int n(ClusterView cluster, byte @Nullable [] text, BucketProperties defaults) {
        int members = cluster.claimants();
        if (text == null) {
            return Math.min(defaults.n(), members);
        }
        String given = new String(text, StandardCharsets.UTF_8);
        int n = Numbers.positive(given);
        if (n < 0) {
            throw RequestRejectedException.badRequest(
                    "query parameter n is '" + given + "', but must be a number");
        }
        int most = Math.min(members, StoredRecord.MAX_COPIES);
        if (n < 1 || n > most) {
            throw new RequestRejectedException(
                    Problem.invalidQuorum(
                            "n is "
                                    + given
                                    + ", but must be from 1 to "
                                    + most
                                    + " (the number of members is "
                                    + members
                                    + ")",
                            new BigInteger(given),
                            defaults.r().of(Math.clamp(n, 1, most)),
                            defaults.w().of(Math.clamp(n, 1, most)),
                            members));
        }
        return n;
    }

    private static List<String> names(Collection<NodeId> nodes) {
        return nodes.stream().map(NodeId::value).toList();
    }
}
