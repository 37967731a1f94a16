package coterie.replication.transfer;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.DeliveryOperation;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.UpdateOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Hands over one page of records to their current replicas. It asks each replica which versions it
 * lacks, and sends those. Once all replicas have stored all records durably, it drops each local
 * record that is unchanged.
 */
final class PageHandover extends DeliveryOperation<PageHandover.Outcome> {

    static final long TIMEOUT_NANOS = 30_000_000_000L;

    private final PartitionId partition;
    private final List<SurplusRecord> records;
    private final boolean shouldDrop;
    private final Deque<Delivery> waiting = new ArrayDeque<>();
    private int pendingQueries;
    private int pendingDrops;
    private boolean hasChangedRecord;

    /** A record that this node should not hold. */
    record SurplusRecord(Key key, StoredRecord record) {}

    /** A record, and a replica that lacks it. */
    private record Delivery(NodeId replica, SurplusRecord surplus) {}

    enum Outcome {
        /** All records were handed over, and dropped if requested. */
        DONE,
        /** A record changed during the handover, and was not dropped. */
        CHANGED,
        /** A replica did not reply, or did not store a record. Nothing was dropped. */
        FAILED
    }

    /**
     * @param records at least one, at most {@value RepairRequest#MAX_VERSIONS}
     * @param shouldDrop whether to drop the records after the handover
     */
    PageHandover(
            ShardContext shard,
            PartitionId partition,
            List<SurplusRecord> records,
            boolean shouldDrop,
            Consumer<Outcome> listener) {
        super(shard, TIMEOUT_NANOS, listener);
        this.partition = partition;
        this.records = records;
        this.shouldDrop = shouldDrop;
    }

    void start() {
        armDeadline();
        Map<NodeId, List<SurplusRecord>> byReplica = new TreeMap<>();
        for (SurplusRecord surplus : records) {
            for (NodeId replica :
                    shard().placement()
                            .readReplicas(partition)
                            .nodes(surplus.record().replicaCount())) {
                if (!replica.equals(shard().self())) {
                    byReplica.computeIfAbsent(replica, _ -> new ArrayList<>()).add(surplus);
                }
            }
        }
        if (!byReplica.keySet().stream().allMatch(shard()::isResponsive)) {
            finish(Outcome.FAILED);
            return;
        }
        pendingQueries = byReplica.size();
        byReplica.forEach(this::findMissing);
    }

    private void findMissing(NodeId replica, List<SurplusRecord> batch) {
        List<ExpectedVersion> versions =
                batch.stream()
                        .map(surplus -> ExpectedVersion.of(surplus.key(), surplus.record()))
                        .toList();
        Consumer<RepairReply.Missing> onReply =
                missing -> {
                    if (missing.indexes().length() <= batch.size()) {
                        pendingQueries--;
                        missing.indexes().stream()
                                .forEach(index ->
                                        waiting.add(new Delivery(replica, batch.get(index))));
                        sendMoreOrFinish();
                    } else {
                        finish(Outcome.FAILED);
                    }
                };
        call(
                replica,
                id -> new RepairRequest.FindMissing(id, shard().epoch(), partition, versions),
                onReply,
                _ -> finish(Outcome.FAILED));
    }

    @Override
    protected void sendMoreOrFinish() {
        while (canSendMore() && !waiting.isEmpty()) {
            Delivery delivery = waiting.remove();
            deliverRecord(
                    delivery.replica(),
                    delivery.surplus().key(),
                    delivery.surplus().record().toReplicated(),
                    this::onDeliveryResult);
        }
        if (!hasEnded() && isIdle() && pendingQueries == 0 && waiting.isEmpty()) {
            onAllDelivered();
        }
    }

    private void onDeliveryResult(boolean isStored) {
        if (isStored) {
            shard().recordEvent(Event.RECORD_HANDED_OVER);
        } else {
            finish(Outcome.FAILED);
        }
    }

    private void onAllDelivered() {
        if (!shouldDrop) {
            finish(Outcome.DONE);
            return;
        }
        pendingDrops = records.size();
        for (SurplusRecord surplus : records) {
            DropRecord drop = new DropRecord(ExpectedVersion.of(surplus.key(), surplus.record()));
            shard().engine().update(surplus.key(), drop, this::onDropResult);
        }
    }

    private void onDropResult(UpdateOutcome outcome) {
        if (outcome instanceof UpdateOutcome.Durable(Change.Remove _)) {
            shard().recordEvent(Event.RECORD_DROPPED);
        } else {
            hasChangedRecord = true;
        }
        if (--pendingDrops == 0) {
            finish(hasChangedRecord ? Outcome.CHANGED : Outcome.DONE);
        }
    }

    @Override
    protected void onDeadline() {
        finish(Outcome.FAILED);
    }
}
