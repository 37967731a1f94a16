package coterie.replication.quorum.replica;

import coterie.replication.repair.hint.DroppedHintRepair;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.StoredRecord;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * Tracks whether this shard still has every write that it received, and so whether its replies
 * count for strict reads. After its disk was lost or restored from a copy, a shard is incomplete
 * until it has been compared with the replicas that may have those writes. The same applies to a
 * corrupt record.
 *
 * <p>A replica that has lost a write must not be the only intersection of a read quorum with that
 * write's quorum. The shard must therefore be compared with all other nodes among the first N, or
 * the bucket's n if that is larger.
 *
 * <p>A write may have used a larger N' than the read's N. Suppose that comparisons with k peers
 * among the first N' are pending. A lost write with that N' was then acknowledged by at most this
 * shard and those peers, so W' ≤ k + 1. A read of R among N is guaranteed to see it only if R + W'
 * > N'. For peers beyond the first N, it is therefore enough that R + k + 1 ≤ N' for every N' that
 * includes one of them.
 *
 * <p>The same slack is not used among the first N. It holds only if the peers already compared have
 * not lost the write themselves, and it is not rare for a record to be corrupted on one node just
 * as another loses its disk.
 *
 * <p>An empty data directory does not prove that a node starts for the first time. Suppose that S
 * and Z acknowledge a write with W = 2 before A, the third initial member, has ever started. Then Z
 * goes down, S loses its disk, and A starts. S and A see two empty directories and an absent third
 * node, as in a new cluster. If they considered themselves complete, a read with R = 2 would miss
 * the write. Other nodes' records of S do not help, because only Z has met it. Nor does a majority
 * of the members, because the write's quorum may consist of S and nodes outside that majority.
 */
public final class Completeness {

    private final ShardContext shard;
    private final DroppedHintRepair missedHints;
    private final Set<Key> verifying = new TreeSet<>();
    private final Set<PartitionId> shaken = new TreeSet<>();

    /**
     * @param missedHints told of partitions of which a record is damaged
     */
    public Completeness(ShardContext shard, DroppedHintRepair missedHints) {
        this.shard = shard;
        this.missedHints = missedHints;
    }

    /**
     * Whether what this node says of the key counts towards a strict read of R among the first N,
     * as far as its disk as a whole is concerned.
     */
    boolean countsFor(Key key, int n, int r) {
        return countsFor(shard.rings().partitionOf(key), key.bucket(), n, r);
    }

    /** The same of all keys that a bucket has in a partition. */
    public boolean countsFor(PartitionId partition, String bucket, int n, int r) {
        if (!shard.knowsItsAge()) {
            return false;
        }
        SortedMap<PendingRepair, Long> owed = shard.engine().owed();
        boolean mayOwe = shard.engine().startedEmpty();
        if (owed.isEmpty() && !mayOwe && shaken.isEmpty()) {
            return true;
        }
        List<NodeId> replicas = shard.holders().now(partition);
        int least = Math.max(n, shard.rings().bucket(bucket).n());
        if (shaken.contains(partition) || owesToOthers(owed, partition, replicas)) {
            return false;
        }
        int missing = 0;
        for (int place = 0; place < replicas.size(); place++) {
            NodeId peer = replicas.get(place);
            boolean isMissing =
                    !peer.equals(shard.self())
                            && (mayOwe
                                    || owed.containsKey(
                                            new PendingRepair(
                                                    partition,
                                                    peer,
                                                    PendingRepair.Reason.EMPTY_START)));
            if (isMissing) {
                missing++;
                if (place < least || r + missing + 1 > place + 1) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Whether a comparison is owed with a node that is no replica of the partition now. */
    private static boolean owesToOthers(
            SortedMap<PendingRepair, Long> owed, PartitionId partition, List<NodeId> replicas) {
        return owed.keySet().stream()
                .anyMatch(one ->
                        one.partition().equals(partition)
                                && one.reason() == PendingRepair.Reason.EMPTY_START
                                && !replicas.contains(one.peer()));
    }

    /**
     * The process begins, or the shard goes by another epoch. Where something is owed, it is owed
     * with all replicas of now: those with whom it was owed may have handed what they held to
     * others, with whom this shard was compared before that.
     */
    public void ringChanged() {
        shaken.clear();
        for (PendingRepair owed : shard.engine().owed().keySet()) {
            if (owed.reason() == PendingRepair.Reason.EMPTY_START) {
                shaken.add(owed.partition());
            }
        }
        passOn();
    }

    /**
     * Notes what is owed with the replicas of now: again, if the disk failed to take it, and where
     * a note of before came to the disk after the ring had changed.
     */
    public void passOn() {
        for (PendingRepair owed : shard.engine().owed().keySet()) {
            if (owed.reason() == PendingRepair.Reason.EMPTY_START
                    && !shard.holders().isOne(owed.partition(), owed.peer())) {
                shaken.add(owed.partition());
            }
        }
        for (PartitionId partition : List.copyOf(shaken)) {
            note(partition, shard.epoch(), new ArrayDeque<>(peers(partition)));
        }
    }

    private List<NodeId> peers(PartitionId partition) {
        List<NodeId> now = shard.holders().now(partition);
        List<NodeId> besides = shard.holders().besides(partition);
        List<NodeId> own = now.contains(shard.self()) ? now : besides;
        return own.contains(shard.self())
                ? own.stream().filter(node -> !node.equals(shard.self())).toList()
                : List.of();
    }

    private void note(PartitionId partition, Epoch epoch, Deque<NodeId> peers) {
        NodeId peer = peers.poll();
        if (!epoch.equals(shard.epoch())) {
            return;
        }
        if (peer == null) {
            shaken.remove(partition);
            settleWithOthers(partition);
        } else {
            PendingRepair owed =
                    new PendingRepair(partition, peer, PendingRepair.Reason.EMPTY_START);
            shard.engine()
                    .change(
                            new PendingRepairChange.Note(owed),
                            () -> note(partition, epoch, peers));
        }
    }

    /** With whoever is no replica any more, or all where this node itself is none. */
    private void settleWithOthers(PartitionId partition) {
        boolean isMine = shard.holders().isOne(partition, shard.self());
        shard.engine()
                .owed()
                .forEach((owed, commit) -> {
                    if (owed.partition().equals(partition)
                            && owed.reason() == PendingRepair.Reason.EMPTY_START
                            && !(isMine && shard.holders().isOne(partition, owed.peer()))) {
                        shard.engine()
                                .change(new PendingRepairChange.Settle(owed, commit), () -> {});
                    }
                });
    }

    /**
     * Begins to make this node's own record of the key trustworthy again, unless that is in
     * progress.
     */
    public void verify(Key key) {
        if (verifying.size() < RecordRecovery.MAX_IN_FLIGHT && verifying.add(key)) {
            missedHints.doubt(shard.rings().partitionOf(key));
            List<NodeId> others =
                    shard.rings().replicas(key, StoredRecord.MAX_COPIES).primaries().stream()
                            .filter(other -> !other.equals(shard.self()))
                            .toList();
            new RecordRecovery(shard, key, others, () -> verifying.remove(key)).start();
        }
    }
}
