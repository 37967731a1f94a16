package coterie.replication.purge;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PendingCalls;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.repair.RepairRequest.Phase;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.scan.PurgeLookup;
import coterie.storage.update.Purge;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Purges one batch of tombstones, and prunes contexts, on all replicas in two phases. First all
 * replicas must agree. Then all drop the batch, this node last. A replica keeps a record that has
 * changed meanwhile. If a replica misses the second phase, its tombstones spread to the others
 * again and are purged later.
 */
final class PurgeOperation extends Operation<Set<Key>>
        implements PendingCalls.ReplyHandler<RepairReply.Collected> {

    static final long TIMEOUT_NANOS = 10_000_000_000L;

    /** The drop request is sent again to peers that have not replied within this time. */
    static final long REPLY_TIMEOUT_NANOS = 3_000_000_000L;

    private final TombstoneCollector collector;
    private final List<NodeId> peers;
    private final PartitionId partition;
    private List<Purge> purges;

    /** See {@link RepairRequest.CollectTombstones#storedAtMillis}. */
    private List<Long> storedAtMillis;

    private Phase phase = Phase.AGREE;
    private final BitSet agreedIndexes = new BitSet();
    private final Set<NodeId> pendingPeers = new TreeSet<>();

    /**
     * The batch to purge.
     *
     * @param entries those with the same replication factor
     */
    record PurgeBatch(PartitionId partition, List<PurgeLookup.Entry> entries) {}

    /**
     * @param collector the local collector
     * @param peers the other replicas
     * @param listener receives the keys that all replicas have dropped
     */
    PurgeOperation(
            ShardContext shard,
            TombstoneCollector collector,
            List<NodeId> peers,
            PurgeBatch batch,
            Consumer<Set<Key>> listener) {
        super(shard, TIMEOUT_NANOS, listener);
        this.collector = collector;
        this.peers = peers;
        this.partition = batch.partition();
        this.purges = batch.entries().stream().map(PurgeLookup.Entry::purge).toList();
        this.storedAtMillis =
                batch.entries().stream()
                        .map(entry -> shard.toPurgeTime(entry.indexed().storedAtMillis()))
                        .toList();
    }

    void start() {
        armDeadline();
        agreedIndexes.set(0, purges.size());
        sendToPeers();
    }

    private void sendToPeers() {
        pendingPeers.addAll(peers);
        peers.forEach(this::sendTo);
        advancePhase();
    }

    private void sendTo(NodeId peer) {
        trySend(peer, this::request, this);
    }

    private RepairRequest.CollectTombstones request(long id) {
        return new RepairRequest.CollectTombstones(
                id,
                shard().epoch(),
                partition,
                phase,
                purges,
                phase == Phase.DROP ? storedAtMillis : List.of());
    }

    @Override
    public void onRejected(NodeId from, PeerReply.Refused rejection) {
        finish(Set.of());
    }

    @Override
    public void onReply(NodeId from, RepairReply.Collected reply) {
        if (pendingPeers.remove(from)) {
            agreedIndexes.and(reply.indexes());
            if (phase == Phase.AGREE) {
                intersectPrunableEntries(reply.prunableContexts());
                mergeStoredTimes(reply.storedAtMillis());
            }
            advancePhase();
        }
    }

    /** Only the context entries on which all replicas agree are pruned. */
    private void intersectPrunableEntries(List<CausalContext> prunableByPeer) {
        List<Purge> narrowed = new ArrayList<>(purges);
        for (int i = 0; i < narrowed.size(); i++) {
            Purge purge = narrowed.get(i);
            if (purge.isContextPruning()) {
                CausalContext peerEntries =
                        i < prunableByPeer.size() ? prunableByPeer.get(i) : CausalContext.EMPTY;
                Purge common =
                        new Purge(
                                purge.expected(),
                                purge.prunableEntries().commonEntries(peerEntries));
                narrowed.set(i, common);
                agreedIndexes.set(i, agreedIndexes.get(i) && common.isContextPruning());
            }
        }
        purges = narrowed;
    }

    /**
     * Keeps the latest time at which any replica stored each tombstone. The drop request carries it
     * to all replicas for their purge watermarks, because the replica that stored the tombstone
     * last may later be rolled back, and must then learn that time from the others.
     */
    private void mergeStoredTimes(List<Long> storedByPeer) {
        List<Long> known = storedAtMillis;
        storedAtMillis =
                storedByPeer.size() != known.size()
                        ? List.of()
                        : IntStream.range(0, known.size())
                                .mapToObj(i -> Math.max(known.get(i), storedByPeer.get(i)))
                                .toList();
    }

    private void retainAgreed() {
        purges = agreedIndexes.stream().mapToObj(purges::get).toList();
        if (!storedAtMillis.isEmpty()) {
            storedAtMillis = agreedIndexes.stream().mapToObj(storedAtMillis::get).toList();
        }
        agreedIndexes.clear();
        agreedIndexes.set(0, purges.size());
    }

    private void advancePhase() {
        if (!pendingPeers.isEmpty() || hasEnded()) {
            return;
        }
        switch (phase) {
            case AGREE -> {
                retainAgreed();
                phase = Phase.DROP;
                if (purges.isEmpty()) {
                    finish(Set.of());
                } else {
                    scheduleResend();
                    sendToPeers();
                }
            }
            case DROP -> dropLocally();
        }
    }

    /** An entry that any peer declined to drop is also kept locally, and proposed again later. */
    private void dropLocally() {
        retainAgreed();
        if (purges.isEmpty()) {
            finish(Set.of());
        } else {
            collector.purgeLocally(
                    request(0),
                    dropped ->
                            finish(
                                    dropped.stream()
                                            .mapToObj(index -> purges.get(index).expected().key())
                                            .collect(Collectors.toSet())));
        }
    }

    private void scheduleResend() {
        schedule(
                REPLY_TIMEOUT_NANOS,
                () -> {
                    pendingPeers.forEach(this::sendTo);
                    scheduleResend();
                });
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        if (phase == Phase.AGREE) {
            finish(Set.of());
        }
    }

    @Override
    protected void onDeadline() {
        finish(Set.of());
    }
}
