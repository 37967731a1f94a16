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
    private static final long RECORD_BYTES = 256;

    private final CommonRecords records;
    private final int maxCopies;
    private final @Nullable Key after;
    private final Deque<RepairReply.Copy> waiting = new ArrayDeque<>();
    private @Nullable Key resumeAfter;
    private boolean isWhole;
    private int keys;
    private long bytes;
    private long costBytes;

    /**
     * @param records which ones, and from whom
     * @param maxCopies those of more copies are left out
     * @param after the key at which the last page ended, or null to begin
     * @param listener hears of this once, when it has ended
     */
    public PageFetch(
            ShardContext shard,
            CommonRecords records,
            int maxCopies,
            @Nullable Key after,
            Consumer<PageFetch> listener) {
        super(shard, TIMEOUT_NANOS, listener);
        this.records = records;
        this.maxCopies = maxCopies;
        this.after = after;
    }

    /** Whether the page came, and all of it is durable here. */
    public boolean isWhole() {
        return isWhole;
    }

    /** Where the next page begins, or null at the end of the partition. */
    public @Nullable Key resumeAfter() {
        return resumeAfter;
    }

    public int keys() {
        return keys;
    }

    /** Of their values. */
    public long bytes() {
        return bytes;
    }

    /** Pays for it, and goes on when the budget allows. */
    public void pay(Runnable next) {
        BackgroundBudget budget = shard().budget();
        shard().environment()
                .after(
                        keys == 0 ? 0 : budget.spend(budget.transferCostBytes(keys, costBytes)),
                        next);
    }

    public void start() {
        armDeadline();
        call(records.peer(), this::request, this::answered, _ -> finish(this));
    }

    private RepairRequest.FetchRecords request(long id) {
        return new RepairRequest.FetchRecords(
                id, shard().epoch(), records.partition(), records.minCopies(), maxCopies, after);
    }

    private void answered(RepairReply.Records page) {
        if (!makesSense(page)) {
            shard().happened(Event.EXCHANGE_MET_GARBAGE);
            finish(this);
        } else {
            resumeAfter = page.resumeAfter();
            waiting.addAll(page.records());
            proceed();
        }
    }

    /** Whether the page holds records of this partition only, in their order, and leads on. */
    private boolean makesSense(RepairReply.Records page) {
        Key last = after;
        for (RepairReply.Copy copy : page.records()) {
            if (!isAfter(last, copy.key())) {
                return false;
            }
            last = copy.key();
        }
        Key resume = page.resumeAfter();
        boolean endsAtLast =
                !page.records().isEmpty() && page.records().getLast().key().equals(resume);
        return resume == null || endsAtLast || isAfter(last, resume);
    }

    private boolean isAfter(@Nullable Key last, Key key) {
        return shard().rings().partitionOf(key).equals(records.partition())
                && (last == null || Scan.ORDER.compare(last, key) < 0);
    }

    @Override
    protected void proceed() {
        while (hasRoom() && !waiting.isEmpty()) {
            RepairReply.Copy copy = waiting.remove();
            bring(shard().self(), copy.key(), copy.record(), isHeld -> merged(copy, isHeld));
        }
        if (isIdle() && waiting.isEmpty()) {
            isWhole = true;
            finish(this);
        }
    }

    private void merged(RepairReply.Copy copy, boolean isHeld) {
        if (isHeld) {
            keys++;
            bytes += copy.record().siblings().sizeBytes();
            costBytes += RECORD_BYTES + copy.record().siblings().sizeBytes();
        } else {
            finish(this);
        }
    }

    /** By the next ring the records may be none of this node's. */
    @Override
    protected void ringChanged() {
        finish(this);
    }

    @Override
    protected void expired() {
        finish(this);
    }
}
