package coterie.node.safety;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.Ring;
import coterie.ring.Topology;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Assesses the cluster from its members' reports. The verdict is that of the worst finding. */
public final class ClusterSafety {

    private static final Response NO_RESPONSE =
            new Response(ReplicaState.UNREACHABLE, null, Health.HEALTHY);

    private final Membership membership;

    /** The ring that serves reads. */
    private final Ring ring;

    /** The members that are being removed or replaced as dead. Their replicas do not count. */
    private final List<NodeId> removed;

    private final SortedSet<Integer> replicaCounts;
    private final SortedMap<NodeId, Response> responses = new TreeMap<>();
    private final SortedMap<NodeId, MemberSafety> reports = new TreeMap<>();
    private final List<Partition> partitions;
    private final List<Finding> findings = new ArrayList<>();

    /**
     * The response of one member.
     *
     * @param announcedHealth stands in for a report that is late
     */
    public record Response(
            ReplicaState state, @Nullable MemberSafety report, Health announcedHealth) {}

    /** The replicas of a partition for the largest N in use, in the global list's order. */
    public record Partition(
            PartitionId id, List<NodeId> replicas, List<NodeId> missing, List<NodeId> unverified) {

        private List<NodeId> first(int n) {
            return replicas.stream().limit(n).toList();
        }

        private long countHealthy(List<NodeId> nodes) {
            return nodes.stream()
                    .filter(node -> !missing.contains(node) && !unverified.contains(node))
                    .count();
        }
    }

    /**
     * @param replicaCounts every N in use
     * @param responses a member without one counts as unreachable
     */
    public ClusterSafety(
            Membership membership,
            SortedSet<Integer> replicaCounts,
            SortedMap<NodeId, Response> responses) {
        this.membership = membership;
        this.ring = membership.topology().readRing();
        PendingRingChange change = membership.pendingChange();
        this.removed = change == null ? List.of() : change.deadMembers();
        this.replicaCounts = replicaCounts;
        membership.states().keySet().stream()
                .filter(member -> !removed.contains(member))
                .forEach(member ->
                        this.responses.put(member, responses.getOrDefault(member, NO_RESPONSE)));
        this.responses.forEach((member, response) -> {
            if (response.report != null) {
                reports.put(member, response.report);
            }
        });
        this.partitions = ring.partitioner().all().stream().map(this::partition).toList();
        if (ring.hasSeveralRegions()) {
            ring.regions().forEach(this::checkRegion);
        }
        if (change != null && removed.isEmpty()) {
            checkTargetRing(change.targetRing());
        }
        replicaCounts.forEach(this::checkReplicaCount);
        checkRaisedBuckets();
        removed.forEach(
                member -> findings.add(new Finding.Rebuilding(member, countStored(member))));
        // Missing and sick members come first, because they are why other members hold hints.
        this.responses.entrySet().stream()
                .filter(member -> !isInUnreachableRegion(member.getKey()))
                .sorted(Comparator.comparing(member -> !isMissingOrSick(member.getKey())))
                .forEach(member -> checkMember(member.getKey(), member.getValue()));
        // Hints and pending repairs have findings of their own.
        List.of(Lag.Kind.STRONG, Lag.Kind.ORDINARY, Lag.Kind.METADATA).forEach(this::checkLag);
        findings.sort(Comparator.comparing(Finding::verdict).reversed());
    }

    public static SortedSet<Integer> replicaCountsInUse(ClusterMetadata metadata) {
        SortedSet<Integer> replicaCounts = new TreeSet<>(List.of(BucketProperties.DEFAULT.n()));
        metadata.buckets().values().forEach(bucket -> replicaCounts.add(bucket.n()));
        if (metadata.strong().isInUse()) {
            replicaCounts.add(metadata.strong().replicaCount());
        }
        return replicaCounts;
    }

    public Verdict verdict() {
        return findings.isEmpty() ? Verdict.SAFE : findings.getFirst().verdict();
    }

    /** The most severe first. */
    public List<Finding> findings() {
        return List.copyOf(findings);
    }

    public List<Partition> partitions() {
        return partitions;
    }

    public List<Lag> lags() {
        SortedMap<NodeId, LagReport> lags = new TreeMap<>();
        reports.forEach((member, report) -> lags.put(member, report.lag()));
        return LagReport.combine(lags);
    }

    /** Whether every member that stores data has reported its lag. */
    public boolean isLagKnown() {
        return ring.members().stream()
                .filter(Member::canOwnPartitions)
                .allMatch(member -> {
                    MemberSafety report = reports.get(member.id());
                    return report != null && !report.lag().equals(LagReport.UNKNOWN);
                });
    }

    private Partition partition(PartitionId id) {
        List<NodeId> replicas = ring.replicas(id).nodes(replicaCounts.last());
        return new Partition(
                id,
                replicas,
                replicas.stream().filter(node -> isMissing(node) || cannotStore(node, id)).toList(),
                replicas.stream().filter(node -> isUnverified(node, id)).toList());
    }

    /** A member that rejects the request is running, so it does not count as missing. */
    private boolean isMissing(NodeId member) {
        Response response = responses.get(member);
        return response == null
                || (response.state != ReplicaState.OK && response.state != ReplicaState.FAILED);
    }

    private boolean isMissingOrSick(NodeId member) {
        MemberSafety report = reports.get(member);
        return report == null ? isMissing(member) : report.health().isDiskFault();
    }

    private boolean cannotStore(NodeId member, PartitionId partition) {
        MemberSafety report = reports.get(member);
        // A failure that has stopped only some shards leaves the others working.
        return report != null
                && ((report.health().isDiskUnusable() && report.stoppedPartitions().isEmpty())
                        || report.stoppedPartitions().contains(partition.value()));
    }

    private boolean isUnverified(NodeId member, PartitionId partition) {
        return membership
                        .missedChanges()
                        .membersAffecting(partition, replicaCounts.last())
                        .contains(member)
                || reports.values().stream()
                        .map(report -> report.unverified().getOrDefault(member.value(), Set.of()))
                        .anyMatch(unverified -> unverified.contains(partition.value()));
    }

    /** The advice for one missing member, to replace it, is wrong if its region is cut off. */
    private boolean isInUnreachableRegion(NodeId node) {
        return ring.hasSeveralRegions()
                && ring.member(node)
                        .map(Member::region)
                        .filter(region -> ring.regions().contains(region) && isUnreachable(region))
                        .isPresent();
    }

    private boolean isUnreachable(String region) {
        return ring.members(region).stream().map(Member::id).allMatch(this::isMissing);
    }

    private void checkRegion(String region) {
        if (ring.members(region).stream().map(Member::id).allMatch(removed::contains)) {
            return;
        }
        if (isUnreachable(region)) {
            findings.add(new Finding.UnreachableRegion(region));
            return;
        }
        int members = ring.localListSize(region);
        if (members < replicaCounts.last()) {
            findings.add(new Finding.SmallRegion(region, replicaCounts.last(), members));
        }
        if (replicaCounts.stream().anyMatch(n -> lacksLocalMajority(region, n))) {
            findings.add(new Finding.NoLocalMajority(region));
        }
    }

    private boolean lacksLocalMajority(String region, int n) {
        for (Partition partition : partitions) {
            List<NodeId> primaries = ring.localPreferenceList(partition.id, n, region).primaries();
            if (2 * partition.countHealthy(primaries) <= primaries.size()) {
                return true;
            }
        }
        return false;
    }

    private void checkReplicaCount(int configuredN) {
        int members = ring.nonStandbyCount();
        int n = Math.min(configuredN, members);
        if (members == 1 || n < configuredN) {
            findings.add(new Finding.SmallCluster(configuredN, members));
        } else if (n == 1) {
            findings.add(new Finding.SingleCopy());
        }
        int withoutMajority = 0;
        Set<NodeId> missing = new TreeSet<>();
        for (Partition partition : partitions) {
            List<NodeId> replicas = partition.first(n);
            if (2 * partition.countHealthy(replicas) <= n) {
                withoutMajority++;
                missing.addAll(replicas.stream().filter(partition.missing::contains).toList());
            }
        }
        // The remedy, a restart, does not apply to them.
        removed.forEach(missing::remove);
        if (withoutMajority > 0) {
            findings.add(new Finding.NoMajority(n, withoutMajority, List.copyOf(missing)));
        }
    }

    private void checkTargetRing(Ring target) {
        Set<PartitionId> stopped = new TreeSet<>();
        Set<NodeId> missing = new TreeSet<>();
        for (PartitionId id : target.partitioner().all()) {
            Predicate<NodeId> hasFailed = node -> isMissing(node) || cannotStore(node, id);
            for (int n : replicaCounts) {
                List<NodeId> before = membership.ring().preferenceList(id, n).primaries();
                List<NodeId> after = target.preferenceList(id, n).primaries();
                List<NodeId> failed = after.stream().filter(hasFailed).toList();
                if (2 * failed.size() >= after.size()
                        && 2 * before.stream().filter(hasFailed).count() < before.size()) {
                    stopped.add(id);
                    missing.addAll(failed);
                }
            }
        }
        if (!stopped.isEmpty()) {
            findings.add(new Finding.StoppedByChange(stopped.size(), List.copyOf(missing)));
        }
    }

    private void checkRaisedBuckets() {
        SortedMap<String, Set<Integer>> uncopied = new TreeMap<>();
        for (MemberSafety report : reports.values()) {
            report.uncopied()
                    .forEach((bucket, ids) ->
                            uncopied.computeIfAbsent(bucket, _ -> new TreeSet<>()).addAll(ids));
        }
        int total = partitions.size();
        uncopied.forEach((bucket, ids) ->
                findings.add(new Finding.Uncopied(bucket, total - ids.size(), total)));
    }

    private void checkMember(NodeId member, Response response) {
        MemberSafety report = response.report;
        if (report != null) {
            for (MemberFault fault : MemberFault.values()) {
                if (fault.isIn(report)) {
                    findings.add(new Finding.Reported(member, fault));
                }
            }
        } else if (response.state == ReplicaState.TIMEOUT
                && response.announcedHealth.isDiskFault()) {
            findings.add(new Finding.SickDisk(member, response.announcedHealth));
        } else if (isMissing(member)) {
            findings.add(new Finding.Unreachable(member, countStored(member)));
        } else {
            findings.add(new Finding.Unreported(member));
        }
        long unverified =
                partitions.stream()
                        .filter(partition -> partition.unverified.contains(member))
                        .count();
        if (unverified > 0) {
            findings.add(new Finding.Unverified(member, unverified));
        }
    }

    /** During a ring change, writes need a quorum in both rings, so a replica in either counts. */
    private long countStored(NodeId member) {
        Topology topology = membership.topology();
        return partitions.stream()
                .filter(partition ->
                        topology.writeReplicas(partition.id, replicaCounts.last()).contains(member))
                .count();
    }

    private void checkLag(Lag.Kind kind) {
        List<NodeId> members =
                lags().stream()
                        .filter(lag -> lag.kind() == kind)
                        .map(lag -> new NodeId(lag.member()))
                        .filter(reporter -> reports.containsKey(reporter))
                        .toList();
        if (!members.isEmpty()) {
            findings.add(new Finding.Lagging(kind, members));
        }
    }
}
