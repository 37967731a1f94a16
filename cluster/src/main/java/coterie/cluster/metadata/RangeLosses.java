package coterie.cluster.metadata;

import coterie.cluster.metadata.Command.Damaged.SingleCopies;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.row.LossMarker;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The replicas that have lost records with unknown keys. If all replicas for some N are damaged at
 * once, the range is lost. It stays so wherever the partition moves, until that is accepted.
 *
 * @param damaged for each member, the partitions that it has not compared since their damage
 */
public record RangeLosses(
        SortedMap<NodeId, Set<PartitionId>> damaged, List<LostRange> lost, Epochs epochs) {
    public static final RangeLosses NONE =
            new RangeLosses(new TreeMap<>(), List.of(), new Epochs(0, 0));

    /** The latest consecutive epochs that only reports and acceptances of losses separate. */
    public record Epochs(long first, long last) {}

    public RangeLosses {
        SortedMap<NodeId, Set<PartitionId>> copy = new TreeMap<>(damaged);
        copy.values().removeIf(Set::isEmpty);
        copy.replaceAll((_, partitions) -> Collections.unmodifiableSet(new TreeSet<>(partitions)));
        damaged = Collections.unmodifiableSortedMap(copy);
        lost = List.copyOf(lost);
    }

    public boolean isEmpty() {
        return damaged.isEmpty() && lost.isEmpty();
    }

    public Set<PartitionId> damagedOn(NodeId member) {
        return damaged.getOrDefault(member, Set.of());
    }

    public boolean isDamagedAnywhere(PartitionId partition) {
        return damaged.values().stream().anyMatch(partitions -> partitions.contains(partition));
    }

    /** See {@link LostRange#affects}. */
    public boolean isLost(PartitionId partition, String bucket, int ownN) {
        return lost.stream()
                .anyMatch(range ->
                        range.partitions().contains(partition) && range.affects(bucket, ownN));
    }

    /** Whether any request to the bucket can meet a lost range. */
    public boolean mayAffect(String bucket) {
        return lost.stream().anyMatch(range -> range.affects(bucket, 1));
    }

    /** The largest N whose records the partition may have lost, or 0. */
    public int lostN(PartitionId partition) {
        return lost.stream()
                .filter(range -> range.partitions().contains(partition))
                .mapToInt(LostRange::n)
                .max()
                .orElse(0);
    }

    /**
     * For a restored cluster. Its replicas are all compared anyway, and would otherwise all count
     * as damaged.
     */
    public RangeLosses withoutDamage() {
        return new RangeLosses(NONE.damaged, lost, epochs);
    }

    RangeLosses beginningEpochAfter(Epoch current) {
        long first = epochs.last() == current.value() ? epochs.first() : current.value();
        return new RangeLosses(damaged, lost, new Epochs(first, current.next().value()));
    }

    RangeLosses apply(Command.Damaged damage, ClusterMetadata state) {
        Set<PartitionId> partitions = new TreeSet<>(damagedOn(damage.member()));
        partitions.addAll(damage.partitions());
        return with(damage.member(), partitions)
                .afterLossOf(
                        List.of(damage.member()),
                        damage.partitions(),
                        damage.singleCopies(),
                        state);
    }

    RangeLosses apply(Command.Compared compared) {
        Set<PartitionId> partitions = new TreeSet<>(damagedOn(compared.member()));
        partitions.removeAll(compared.partitions());
        return with(compared.member(), partitions);
    }

    RangeLosses apply(Command.Lost known, ClusterMetadata state) {
        return with(
                LostRange.of(known.partitions(), known.n(), state.buckets())
                        .exempting(known.exemptBuckets()));
    }

    RangeLosses apply(Command.AcceptLostRanges accept) {
        String bucket = accept.bucket();
        RangeLosses next = new RangeLosses(damaged, List.of(), epochs);
        if (bucket != null) {
            for (LostRange range : lost) {
                next = next.with(range.exempting(Set.of(LossMarker.hashOf(bucket))));
            }
        }
        return next;
    }

    /** The copies of dead members can no longer restore what the damaged ones have lost. */
    RangeLosses afterGivingUp(List<NodeId> deadMembers, ClusterMetadata state) {
        Set<PartitionId> partitions = new TreeSet<>();
        damaged.values().forEach(partitions::addAll);
        return afterLossOf(deadMembers, partitions, SingleCopies.NONE, state);
    }

    RangeLosses without(Set<NodeId> formerMembers) {
        SortedMap<NodeId, Set<PartitionId>> next = new TreeMap<>(damaged);
        next.keySet().removeAll(formerMembers);
        return new RangeLosses(next, lost, epochs);
    }

    /** Records a loss wherever these members had the last whole replica for some N. */
    private RangeLosses afterLossOf(
            List<NodeId> members,
            Collection<PartitionId> partitions,
            SingleCopies singleCopies,
            ClusterMetadata state) {
        SortedSet<Integer> counts = state.replicaCounts();
        SortedMap<Integer, Set<PartitionId>> byN = new TreeMap<>();
        for (PartitionId partition : partitions) {
            Replicas replicas = state.membership().topology().readRing().replicas(partition);
            Predicate<NodeId> isDamaged = node -> damagedOn(node).contains(partition);
            int n = 0;
            while (n < Replicas.MAX_COUNT
                    && replicas.nodes(n + 1).stream().allMatch(isDamaged.or(members::contains))) {
                n++;
            }
            List<NodeId> hit = replicas.nodes(n);
            // With regions, even N = 1 has several replicas.
            boolean hadRecords =
                    !counts.tailSet(2).headSet(Math.max(2, n + 1)).isEmpty()
                            || singleCopies == SingleCopies.SOME
                            || (counts.contains(1)
                                    && (singleCopies == SingleCopies.UNKNOWN
                                            || replicas.nodes(1).size() > 1));
            if (hadRecords
                    && hit.stream().anyMatch(members::contains)
                    && hit.stream().anyMatch(isDamaged)) {
                byN.computeIfAbsent(n, _ -> new TreeSet<>()).add(partition);
            }
        }
        RangeLosses next = this;
        for (Map.Entry<Integer, Set<PartitionId>> loss : byN.entrySet()) {
            next = next.with(LostRange.of(loss.getValue(), loss.getKey(), state.buckets()));
        }
        return next;
    }

    private RangeLosses with(NodeId member, Set<PartitionId> partitions) {
        SortedMap<NodeId, Set<PartitionId>> next = new TreeMap<>(damaged);
        next.put(member, partitions);
        return new RangeLosses(next, lost, epochs);
    }

    /** Joins the entries that affect the same requests, so that repeated reports add none. */
    private RangeLosses with(LostRange added) {
        Set<PartitionId> partitions = new TreeSet<>(added.partitions());
        List<LostRange> next = new ArrayList<>();
        for (LostRange range : lost) {
            if (range.n() == added.n() && range.bucketN().equals(added.bucketN())) {
                partitions.addAll(range.partitions());
            } else {
                next.add(range);
            }
        }
        next.add(new LostRange(partitions, added.n(), added.bucketN()));
        return new RangeLosses(damaged, next, epochs);
    }
}
