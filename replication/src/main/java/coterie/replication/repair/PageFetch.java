package coterie.replication.repair;

import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.DeliveryOperation;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.storage.Scan;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches one page of a partition's records from another replica, and merges them into local
 * storage.
 */
public final class PageFetch extends DeliveryOperation<PageFetch> {

    /** For an answer, which the budget of the other side may hold back, and for what it brings. */
    static final long TIMEOUT_NANOS = 20_000_000_000L;

    /** What a record costs beside its values. */
    private static final long RECORD_OVERHEAD_BYTES = 256;

    private final CommonRecords commonRecords;
    private final int maxReplicaCount;
    private final @Nullable Key after;
    private final Deque<RepairReply.RecordCopy> waiting = new ArrayDeque<>();
    private @Nullable Key resumeAfter;
    private boolean isComplete;
    private int keyCount;
    private long valueBytes;
    private long costBytes;

    /**
     * @param commonRecords which ones, and from whom
     * @param maxReplicaCount those of more copies are left out
     * @param after the key at which the last page ended, or null to begin
     * @param listener hears of this once, when it has ended
     */
    public PageFetch(
            ShardContext shard,
            CommonRecords commonRecords,
            int maxReplicaCount,
            @Nullable Key after,
            Consumer<PageFetch> listener) {
        super(shard, TIMEOUT_NANOS, listener);
        this.commonRecords = commonRecords;
        this.maxReplicaCount = maxReplicaCount;
        this.after = after;
    }

    /** Whether the page came, and all of it is durable here. */
    public boolean isComplete() {
        return isComplete;
    }

    /** Where the next page begins, or null at the end of the partition. */
    public @Nullable Key resumeAfter() {
        return resumeAfter;
    }

    public int keyCount() {
        return keyCount;
    }

    /** Of their values. */
    public long valueBytes() {
        return valueBytes;
    }

    /** Pays for it, and goes on when the budget allows. */
    public void runWhenBudgetAllows(Runnable next) {
        BackgroundBudget budget = shard().budget();
        shard().environment()
                .schedule(
                        keyCount == 0
                                ? 0
                                : budget.spend(budget.transferCostBytes(keyCount, costBytes)),
                        next);
    }

    public void start() {
        armDeadline();
        call(commonRecords.peer(), this::request, this::onPage, _ -> finish(this));
    }

    private RepairRequest.FetchRecords request(long id) {
        return new RepairRequest.FetchRecords(
                id,
                shard().epoch(),
                commonRecords.partition(),
                commonRecords.minReplicaCount(),
                maxReplicaCount,
                after);
    }

    private void onPage(RepairReply.Records page) {
        if (!isValid(page)) {
            shard().recordEvent(Event.REPAIR_REPLY_INVALID);
            finish(this);
        } else {
            resumeAfter = page.resumeAfter();
            waiting.addAll(page.records());
            sendMoreOrFinish();
        }
    }

    /** Whether the page holds records of this partition only, in their order, and leads on. */
    private boolean isValid(RepairReply.Records page) {
        Key last = after;
        for (RepairReply.RecordCopy fetched : page.records()) {
            if (!isValidSuccessor(last, fetched.key())) {
                return false;
            }
            last = fetched.key();
        }
        Key resume = page.resumeAfter();
        boolean endsAtLast =
                !page.records().isEmpty() && page.records().getLast().key().equals(resume);
        return resume == null || endsAtLast || isValidSuccessor(last, resume);
    }

    private boolean isValidSuccessor(@Nullable Key last, Key key) {
        return shard().rings().partitionOf(key).equals(commonRecords.partition())
                && (last == null || Scan.ORDER.compare(last, key) < 0);
    }

    @Override
    protected void sendMoreOrFinish() {
        while (canSendMore() && !waiting.isEmpty()) {
            RepairReply.RecordCopy fetched = waiting.remove();
            deliverRecord(
                    shard().self(),
                    fetched.key(),
                    fetched.record(),
                    isStored -> onMerged(fetched, isStored));
        }
        if (isIdle() && waiting.isEmpty()) {
            isComplete = true;
            finish(this);
        }
    }

    private void onMerged(RepairReply.RecordCopy fetched, boolean isStored) {
        if (isStored) {
            keyCount++;
            valueBytes += fetched.record().siblings().sizeBytes();
            costBytes += RECORD_OVERHEAD_BYTES + fetched.record().siblings().sizeBytes();
        } else {
            finish(this);
        }
    }

    /** By the next ring the records may be none of this node's. */
    @Override
    protected void onRingChanged() {
        finish(this);
    }

    @Override
    protected void onDeadline() {
        finish(this);
    }
}
