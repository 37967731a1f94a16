package coterie.replication.repair.transfer;

import coterie.replication.shard.DeliveryOperation;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Change;
import coterie.storage.DropRecord;
import coterie.storage.ExpectedVersion;
import coterie.storage.StoredRecord;
import coterie.storage.UpdateOutcome;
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
final class HandoverPage extends DeliveryOperation<HandoverPage.Outcome> {

    static final long TIMEOUT_NANOS = 30_000_000_000L;

    private final PartitionId partition;
    private final List<One> records;
    private final boolean drops;
    private final Deque<Lacking> waiting = new ArrayDeque<>();
    private int asking;
    private int dropping;
    private boolean isChanged;

    /** A record that this node should not hold. */
    record One(Key key, StoredRecord record) {}

    /** A record, and a replica that lacks it. */
    private record Lacking(NodeId holder, One one) {}

    /** How it ended. */
    enum Outcome {
        /** All that was to be dropped is. */
        DONE,
        /** Some record has changed meanwhile, and stays. */
        CHANGED,
        /** Somebody did not answer, or did not take what was brought. Nothing was dropped. */
        FAILED
    }

    /**
     * @param records at least one, at most {@value RepairRequest#MAX_VERSIONS}
     * @param drops whether they are dropped in the end
     */
    HandoverPage(
            ShardContext shard,
            PartitionId partition,
            List<One> records,
            boolean drops,
            Consumer<Outcome> listener) {
        super(shard, TIMEOUT_NANOS, listener);
        this.partition = partition;
        this.records = records;
        this.drops = drops;
    }

    void start() {
        armDeadline();
        Map<NodeId, List<One>> byHolder = new TreeMap<>();
        for (One one : records) {
            for (NodeId holder :
                    shard().rings().replicas(one.key(), one.record().copies()).primaries()) {
                if (!holder.equals(shard().self())) {
                    byHolder.computeIfAbsent(holder, _ -> new ArrayList<>()).add(one);
                }
            }
        }
        if (!byHolder.keySet().stream().allMatch(shard()::isInReach)) {
            finish(Outcome.FAILED);
            return;
        }
        asking = byHolder.size();
        byHolder.forEach(this::findMissing);
    }

    private void findMissing(NodeId holder, List<One> lot) {
        List<ExpectedVersion> versions =
                lot.stream().map(one -> ExpectedVersion.of(one.key(), one.record())).toList();
        Consumer<RepairReply.Missing> answered =
                missing -> {
                    if (missing.which().length() <= lot.size()) {
                        asking--;
                        missing.which().stream()
                                .forEach(place -> waiting.add(new Lacking(holder, lot.get(place))));
                        proceed();
                    } else {
                        finish(Outcome.FAILED);
                    }
                };
        call(
                holder,
                id -> new RepairRequest.FindMissing(id, shard().epoch(), partition, versions),
                answered,
                _ -> finish(Outcome.FAILED));
    }

    @Override
    protected void proceed() {
        while (hasRoom() && !waiting.isEmpty()) {
            Lacking next = waiting.remove();
            bring(next.holder(), next.one().key(), next.one().record().shared(), this::brought);
        }
        if (!hasEnded() && isIdle() && asking == 0 && waiting.isEmpty()) {
            allHold();
        }
    }

    private void brought(boolean isHeld) {
        if (isHeld) {
            shard().happened(Event.RECORD_HANDED_OVER);
        } else {
            finish(Outcome.FAILED);
        }
    }

    private void allHold() {
        if (!drops) {
            finish(Outcome.DONE);
            return;
        }
        dropping = records.size();
        for (One one : records) {
            DropRecord drop = new DropRecord(ExpectedVersion.of(one.key(), one.record()));
            shard().engine().update(one.key(), drop, this::dropped);
        }
    }

    private void dropped(UpdateOutcome outcome) {
        if (outcome instanceof UpdateOutcome.Durable(Change.Remove _)) {
            shard().happened(Event.RECORD_DROPPED);
        } else {
            isChanged = true;
        }
        if (--dropping == 0) {
            finish(isChanged ? Outcome.CHANGED : Outcome.DONE);
        }
    }

    @Override
    protected void expired() {
        finish(Outcome.FAILED);
    }
}
