package coterie.replication.repair;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PendingCalls;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.RepairRequest.Phase;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Purge;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Purges one batch of tombstones, and prunes contexts, on all replicas in two phases. First all
 * replicas must agree. Then all drop the batch, this node last. A replica keeps a record that has
 * changed meanwhile. If a replica misses the second phase, its tombstones spread to the others
 * again and are purged later.
 */
final class PurgeOperation extends Operation<Void>
        implements PendingCalls.Asker<RepairReply.Collected> {

    static final long TIMEOUT_NANOS = 10_000_000_000L;

    /** After which a silent peer is told again. */
    static final long REPLY_TIMEOUT_NANOS = 3_000_000_000L;

    private final TombstoneCollector collector;
    private final List<NodeId> others;
    private final PartitionId partition;
    private final @Nullable Key after;
    private List<Purge> tombstones;
    private Phase phase = Phase.AGREE;
    private final BitSet agreed = new BitSet();
    private final Set<NodeId> silent = new TreeSet<>();

    /**
     * The batch to purge.
     *
     * @param after the key that precedes the batch
     * @param tombstones entries with the same replication factor
     */
    record Lot(PartitionId partition, @Nullable Key after, List<Purge> tombstones) {}

    /**
     * @param collector this node's own
     * @param others the other nodes that hold copies
     * @param then is run at the end, whatever came of it
     */
    PurgeOperation(
            ShardContext shard,
            TombstoneCollector collector,
            List<NodeId> others,
            Lot lot,
            Runnable then) {
        super(shard, TIMEOUT_NANOS, _ -> then.run());
        this.collector = collector;
        this.others = others;
        this.partition = lot.partition();
        this.after = lot.after();
        this.tombstones = lot.tombstones();
    }

    void start() {
        armDeadline();
        agreed.set(0, tombstones.size());
        askAll();
    }

    private void askAll() {
        silent.addAll(others);
        others.forEach(this::ask);
        proceed();
    }

    private void ask(NodeId other) {
        ask(other, this::request, this);
    }

    private RepairRequest.CollectTombstones request(long id) {
        return new RepairRequest.CollectTombstones(
                id, shard().epoch(), partition, phase, after, tombstones);
    }

    @Override
    public void rejected(NodeId from, PeerReply.Refused rejected) {
        finish(null);
    }

    @Override
    public void answered(NodeId from, RepairReply.Collected collected) {
        if (silent.remove(from)) {
            agreed.and(collected.which());
            if (phase == Phase.AGREE) {
                narrow(collected.idle());
            }
            proceed();
        }
    }

    /** Of a context goes what all agree to forget. */
    private void narrow(List<CausalContext> idle) {
        List<Purge> narrowed = new ArrayList<>(tombstones);
        for (int i = 0; i < narrowed.size(); i++) {
            Purge one = narrowed.get(i);
            if (one.isOfContext()) {
                CausalContext theirs = i < idle.size() ? idle.get(i) : CausalContext.EMPTY;
                Purge common = new Purge(one.expected(), one.idle().common(theirs));
                narrowed.set(i, common);
                agreed.set(i, agreed.get(i) && common.isOfContext());
            }
        }
        tombstones = narrowed;
    }

    private void proceed() {
        if (!silent.isEmpty() || hasEnded()) {
            return;
        }
        switch (phase) {
            case AGREE -> {
                List<Purge> left = new ArrayList<>(agreed.cardinality());
                agreed.stream().forEach(place -> left.add(tombstones.get(place)));
                tombstones = left;
                agreed.clear();
                agreed.set(0, left.size());
                phase = Phase.DROP;
                if (left.isEmpty()) {
                    finish(null);
                } else {
                    tellAgain();
                    askAll();
                }
            }
            case DROP -> dropHere();
        }
    }

    /** What somebody has rejected to drop is kept here, too, and proposed another time. */
    private void dropHere() {
        List<Purge> left = agreed.stream().mapToObj(tombstones::get).toList();
        if (left.isEmpty()) {
            finish(null);
        } else {
            tombstones = left;
            collector.drop(request(0), _ -> finish(null));
        }
    }

    private void tellAgain() {
        after(
                REPLY_TIMEOUT_NANOS,
                () -> {
                    silent.forEach(this::ask);
                    tellAgain();
                });
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        if (phase == Phase.AGREE) {
            finish(null);
        }
    }

    @Override
    protected void expired() {
        finish(null);
    }
}
