package coterie.features.outage;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.replication.quorum.QuorumProgress;
import coterie.replication.quorum.QuorumRules;
import coterie.replication.quorum.Round;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.ring.Topology;
import coterie.storage.row.StoredRecord;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Predicts which requests succeed while certain nodes are down, and perhaps others are full or
 * refilling. It is a pure function, which counts with the requests' own {@link QuorumRules} and
 * {@link Round}.
 *
 * <p>A request uses its bucket's properties, and goes to a running node that owns partitions. With
 * several regions, it must succeed in each that has such a node. A partial result is a success.
 */
public final class Outage {

    /** Why a request does not succeed. */
    public enum Obstacle {
        /** Without a majority of the voters, ring leases expire. */
        NO_VOTER_MAJORITY,
        TOO_FEW_PRIMARIES,
        /** Primaries and fallbacks together are too few. */
        TOO_FEW_NODES,
        /** A sloppy read may get a response, but only from nodes that never had the key. */
        NO_PRIMARY,

        /** Enough nodes run, but some of them cannot serve the request. */
        FULL_OR_REFILLING
    }

    /**
     * The running nodes that cannot serve every request.
     *
     * @param full the nodes whose disks are full, and which reject writes
     * @param refilling for each node, the partitions in which it may lack ordinary keys
     * @param fetchingStrongKeys the nodes that are still fetching strong keys, and count as lacking
     *     all of them
     */
    public record Limits(
            Set<NodeId> full,
            Map<NodeId, Set<PartitionId>> refilling,
            Set<NodeId> fetchingStrongKeys) {
        public static final Limits NONE = new Limits(Set.of(), Map.of(), Set.of());

        private boolean isRefilling(NodeId node, PartitionId partition) {
            return refilling.getOrDefault(node, Set.of()).contains(partition);
        }
    }

    /** A kind of request, such as the reads of one bucket. */
    @FunctionalInterface
    public interface Request {
        @Nullable Obstacle obstacleIn(Outage outage, PartitionId partition);
    }

    private final ClusterMetadata metadata;
    private final Topology topology;
    private final List<NodeId> voters;
    private final boolean hasHints;
    private final Set<NodeId> down;
    private final Limits limits;
    private final List<String> runningRegions;

    /** Creates the outage in which all nodes run. */
    public Outage(ClusterMetadata metadata, List<NodeId> voters, boolean hasHints) {
        this(metadata, voters, hasHints, new TreeSet<>(), Limits.NONE);
    }

    private Outage(
            ClusterMetadata metadata,
            List<NodeId> voters,
            boolean hasHints,
            Set<NodeId> down,
            Limits limits) {
        this.metadata = metadata;
        this.topology = metadata.membership().topology();
        this.voters = voters;
        this.hasHints = hasHints;
        this.down = down;
        this.limits = limits;
        List<String> running =
                ring().regions().stream()
                        .filter(region ->
                                ring().members(region).stream()
                                        .anyMatch(member ->
                                                member.canOwnPartitions() && isUp(member.id())))
                        .toList();
        this.runningRegions = running.isEmpty() ? ring().regions() : running;
    }

    /** Returns the outage in which these nodes are down as well. */
    public Outage without(Collection<NodeId> nodes) {
        Set<NodeId> all = new TreeSet<>(down);
        all.addAll(nodes);
        return new Outage(metadata, voters, hasHints, all, limits);
    }

    public Outage with(Limits newLimits) {
        return new Outage(metadata, voters, hasHints, down, newLimits);
    }

    public ClusterMetadata metadata() {
        return metadata;
    }

    public Ring ring() {
        return topology.readRing();
    }

    public List<NodeId> voters() {
        return voters;
    }

    public boolean isUp(NodeId node) {
        return !down.contains(node);
    }

    /** A cluster whose metadata never changes has no voters, and needs none. */
    private boolean hasVoterMajority() {
        return voters.isEmpty() || 2 * voters.stream().filter(this::isUp).count() > voters.size();
    }

    /** The running nodes whose failure alone would stop the request where it succeeds now. */
    public SortedSet<NodeId> singlePointsOfFailure(Request request) {
        SortedSet<NodeId> found = new TreeSet<>();
        Map<NodeId, Outage> outages = new TreeMap<>();
        for (PartitionId partition : ring().partitioner().all()) {
            if (request.obstacleIn(this, partition) != null) {
                continue;
            }
            // While all possible primaries run, only they and the voters matter.
            List<NodeId> replicas =
                    topology.writeReplicas(partition, StoredRecord.MAX_REPLICA_COUNT);
            Set<NodeId> candidates = new TreeSet<>(voters);
            candidates.addAll(
                    replicas.stream().allMatch(node -> isUp(node) && !limits.full.contains(node))
                            ? replicas
                            : metadata.membership().states().keySet());
            for (NodeId node : candidates) {
                Outage worse = outages.computeIfAbsent(node, _ -> without(List.of(node)));
                if (!found.contains(node) && request.obstacleIn(worse, partition) != null) {
                    found.add(node);
                }
            }
        }
        return found;
    }

    /** Returns null if reads of the partition succeed. */
    public @Nullable Obstacle toRead(BucketProperties bucket, PartitionId partition) {
        return firstObstacle(bucket, partition, true);
    }

    /** Returns null if writes succeed. An overwrite or a delete may need a read as well. */
    public @Nullable Obstacle toWrite(BucketProperties bucket, PartitionId partition) {
        return firstObstacle(bucket, partition, false);
    }

    /**
     * Returns null if requests for the partition's strong keys succeed, in a cluster that already
     * uses strong keys. Such requests need no ring lease.
     */
    public @Nullable Obstacle toUseStrongKeys(PartitionId partition) {
        int n = metadata.strong().replicaCount();
        QuorumSpec majority = new QuorumSpec(n, ReplicaCount.Symbolic.QUORUM, Quorum.Kind.STRICT);
        return toMeet(
                majority,
                topology.writePreferenceLists(partition, n),
                _ -> false,
                node -> limits.full.contains(node) || limits.fetchingStrongKeys.contains(node));
    }

    private @Nullable Obstacle firstObstacle(
            BucketProperties bucket, PartitionId partition, boolean isRead) {
        boolean needsLease =
                bucket.kind() != Quorum.Kind.SLOPPY
                        && (bucket.kind() != Quorum.Kind.LOCAL || !ring().hasSeveralRegions());
        if (needsLease && !hasVoterMajority()) {
            return Obstacle.NO_VOTER_MAJORITY;
        }
        for (String region : runningRegions) {
            Obstacle obstacle =
                    isRead ? toRead(bucket, partition, region) : toWrite(bucket, partition, region);
            if (obstacle != null) {
                return obstacle;
            }
        }
        return null;
    }

    private @Nullable Obstacle toRead(
            BucketProperties bucket, PartitionId partition, String region) {
        QuorumRules rules = rules(bucket, region);
        QuorumSpec quorum = rules.forRead(ownQuorum(rules, bucket.r()));
        if (rules.promisesOverlap(quorum)) {
            quorum =
                    new QuorumSpec(
                            quorum.n(),
                            quorum.count(),
                            quorum.kind(),
                            quorum.extras().stream().map(extra -> extra.requiredIf(true)).toList());
        }
        PreferenceList list = writeLists(partition, quorum.n(), quorum, region).getFirst();
        Predicate<NodeId> isRefilling = node -> limits.isRefilling(node, partition);
        Obstacle obstacle =
                toMeet(
                        quorum,
                        List.of(list),
                        _ -> true,
                        quorum.isSloppy() ? _ -> false : isRefilling);
        if (obstacle != null) {
            return obstacle;
        }
        if (quorum.resolve(rules.memberCount()).isStrictMajority()) {
            // Such a read writes its result back, in both rings of a ring change.
            return toMeet(
                    quorum.forWriteBack(),
                    writeLists(partition, quorum.n(), quorum, region),
                    _ -> false,
                    _ -> false);
        }
        List<NodeId> running = list.primaries().stream().filter(this::isUp).toList();
        if (running.isEmpty()) {
            return Obstacle.NO_PRIMARY;
        }
        return running.stream().allMatch(isRefilling) ? Obstacle.FULL_OR_REFILLING : null;
    }

    private @Nullable Obstacle toWrite(
            BucketProperties bucket, PartitionId partition, String region) {
        QuorumRules rules = rules(bucket, region);
        QuorumSpec quorum = rules.forWrite(ownQuorum(rules, bucket.w()));
        return toMeet(
                quorum,
                writeLists(partition, quorum.primaryCount(), quorum, region),
                node -> hasHints && topology.isActiveInAllRings(node),
                limits.full::contains);
    }

    private QuorumRules rules(BucketProperties bucket, String region) {
        int size =
                bucket.kind().usesLocalList()
                        ? ring().localListSize(region)
                        : ring().nonStandbyCount();
        return new QuorumRules(bucket, size, false);
    }

    private static QuorumSpec ownQuorum(QuorumRules rules, ReplicaCount count) {
        return Objects.requireNonNull(
                QuorumSpec.fromRequest(
                        null, null, null, count, rules.bucket(), rules.memberCount()));
    }

    /** The list of the ring that serves reads comes first. */
    private List<PreferenceList> writeLists(
            PartitionId partition, int n, QuorumSpec quorum, String region) {
        return quorum.kind().usesLocalList()
                ? topology.localWritePreferenceLists(partition, n, region)
                : topology.writePreferenceLists(partition, n);
    }

    private @Nullable Obstacle toMeet(
            QuorumSpec quorum,
            List<PreferenceList> lists,
            Predicate<NodeId> mayBeFallback,
            Predicate<NodeId> isLimited) {
        if (isMet(quorum, lists, mayBeFallback, node -> isUp(node) && !isLimited.test(node))) {
            return null;
        }
        if (isMet(quorum, lists, mayBeFallback, this::isUp)) {
            return Obstacle.FULL_OR_REFILLING;
        }
        return quorum.isSloppy() ? Obstacle.TOO_FEW_NODES : Obstacle.TOO_FEW_PRIMARIES;
    }

    private static boolean isMet(
            QuorumSpec quorum,
            List<PreferenceList> lists,
            Predicate<NodeId> mayBeFallback,
            Predicate<NodeId> responds) {
        Round round = Round.of(lists, quorum);
        for (NodeId primary : round.primaries()) {
            round.setState(
                    Target.primary(primary),
                    responds.test(primary) ? ReplicaState.OK : ReplicaState.UNREACHABLE);
        }
        for (NodeId primary : round.primariesNeedingFallback()) {
            Target fallback = round.nextFallbackFor(primary, mayBeFallback.and(responds));
            if (fallback != null) {
                round.setState(fallback, ReplicaState.OK);
            }
        }
        return round.progress() == QuorumProgress.MET;
    }
}
