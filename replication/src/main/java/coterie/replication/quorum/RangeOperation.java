package coterie.replication.quorum;

import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.RangeFetch;
import coterie.replication.transport.message.RangeRow;
import coterie.ring.Key;
import coterie.storage.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fills one page of a range read. It takes the values on which a {@link RangeQuorum} agrees, and
 * reads every other key alone. Those reads handle write-back, repair, intents and corruption.
 *
 * <p>It needs no timer, because it always waits for an operation that has the same deadline.
 */
public final class RangeOperation extends Operation<RangeOutcome> {

    private static final int MAX_SINGLE_READS = 16;

    /** Keys and tombstones fill a replica's page too, however few bytes of values are wanted. */
    private static final int MIN_FETCH_BYTES = 64 << 10;

    private final RangeRequest request;
    private final RangeSource source;
    private final List<RangeOutcome.Entry> entries = new ArrayList<>();
    private final Deque<Pending> pending = new ArrayDeque<>();
    private boolean hasMore;
    private long pageBytes;
    private long fetchedBytes;
    private int deleted;
    private int reading;

    /** A fetched key, and its result once that is known. */
    private static final class Pending {
        private final Key key;
        private RangeOutcome.@Nullable Entry entry;

        Pending(Key key) {
            this.key = key;
        }
    }

    public RangeOperation(
            ShardContext shard,
            RangeRequest request,
            RangeSource source,
            Consumer<RangeOutcome> listener) {
        super(shard, request.timeoutNanos(), listener);
        this.request = request;
        this.source = source;
    }

    public void start() {
        fetch(request.keys());
    }

    private void fetch(KeyRange keys) {
        // Pages double in a run of deleted keys.
        int rows = Math.min(request.limit() - entries.size() + deleted, RangeFetch.MAX_ROWS);
        int bytes =
                Math.clamp(
                        2 * (request.maxBytes() - pageBytes),
                        MIN_FETCH_BYTES,
                        RangeFetch.MAX_BYTES);
        RangeRequest page = new RangeRequest(keys, rows, bytes, null, remainingNanos());
        new RangeQuorum(shard(), source, page, this::fetched, this::finish).start();
    }

    private void fetched(RangeQuorum.Compared page) {
        hasMore = page.hasMore();
        for (RangeQuorum.Candidate candidate : page.candidates()) {
            Pending next = new Pending(candidate.key());
            RangeRow row = candidate.agreed();
            resolve(next, row == null ? null : source.agreed(next.key, row, page.quorum()));
            pending.add(next);
        }
        proceed();
    }

    private void resolve(Pending key, RangeOutcome.@Nullable Entry entry) {
        key.entry = entry;
        fetchedBytes += entry == null ? 0 : entry.sizeBytes();
    }

    private void proceed() {
        hold(fetchedBytes);
        byte[] last = null;
        while (!pending.isEmpty() && !isFull()) {
            RangeOutcome.Entry entry = pending.getFirst().entry;
            if (entry == null) {
                break;
            }
            last = pending.remove().key.bytes();
            if (entry.isLive()) {
                entries.add(entry);
                pageBytes += entry.sizeBytes();
            } else {
                deleted++;
            }
        }
        if (pending.isEmpty() && !hasMore) {
            finish(new RangeOutcome.Page(entries, null));
        } else if (last != null && (isFull() || remainingNanos() < request.timeoutNanos() / 2)) {
            // A short page makes progress where a full one would time out on every attempt.
            finish(new RangeOutcome.Page(entries, last));
        } else if (pending.isEmpty()) {
            fetch(request.keys().after(Objects.requireNonNull(last)));
        } else {
            readAlone();
        }
    }

    private boolean isFull() {
        return entries.size() == request.limit()
                || pageBytes >= request.maxBytes()
                || deleted == RangeRequest.MAX_DELETED;
    }

    private void readAlone() {
        List<Pending> batch =
                pending.stream().filter(one -> one.entry == null).limit(MAX_SINGLE_READS).toList();
        reading = batch.size();
        for (Pending one : batch) {
            Consumer<RangeOutcome.Entry> read =
                    entry -> {
                        resolve(one, entry);
                        if (--reading == 0) {
                            proceed();
                        }
                    };
            source.read(one.key, Math.max(1, remainingNanos()), read, this::finish);
        }
    }

    @Override
    protected void expired() {
        throw new IllegalStateException("a range read sets no timer");
    }
}
