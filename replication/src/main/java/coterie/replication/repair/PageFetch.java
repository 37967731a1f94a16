package coterie.replication.repair;

import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.Event;
import coterie.replication.replica.CorruptRecords;
import coterie.replication.replica.DeliveryOperation;
import coterie.ring.Key;
import coterie.storage.scan.Scan;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches one page of a partition's records from another replica, and merges them into local
 * storage.
 */
public final class PageFetch extends DeliveryOperation<PageFetch> {

    /**
     * Covers both the reply, which the peer's background budget may delay, and the storing of its
     * records.
     */
    static final long TIMEOUT_NANOS = 20_000_000_000L;

    /** The budget cost of a record, in addition to its values. */
    private static final long RECORD_OVERHEAD_BYTES = 256;

    private final CorruptRecords corruptRecords;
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
     * @param commonRecords selects the records and the peer
     * @param maxReplicaCount records with a larger N are omitted
     * @param after the key at which the previous page ended, or null for the first page
     * @param listener is called once, when the fetch ends
     */
    public PageFetch(
            RepairContext repairContext,
            CommonRecords commonRecords,
            int maxReplicaCount,
            @Nullable Key after,
            Consumer<PageFetch> listener) {
        super(repairContext.shard(), TIMEOUT_NANOS, listener);
        this.corruptRecords = repairContext.corruptRecords();
        this.commonRecords = commonRecords;
        this.maxReplicaCount = maxReplicaCount;
        this.after = after;
    }

    /** Whether the page was received and all its records are durable locally. */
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

    /** The total size of the stored records' values. */
    public long valueBytes() {
        return valueBytes;
    }

    /** Charges the page to the background budget, and runs the task when the budget allows. */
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

    /**
     * Whether the page's keys are in this partition and in order, and its resume key makes
     * progress.
     */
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
            if (fetched.record().siblings().isLost()) {
                corruptRecords.recoverRecord(fetched.key());
            }
            keyCount++;
            valueBytes += fetched.record().siblings().sizeBytes();
            costBytes += RECORD_OVERHEAD_BYTES + fetched.record().siblings().sizeBytes();
        } else {
            finish(this);
        }
    }

    /** Gives up, because this node may not replicate these records in the new ring. */
    @Override
    protected void onRingChanged() {
        finish(this);
    }

    @Override
    protected void onDeadline() {
        finish(this);
    }
}
