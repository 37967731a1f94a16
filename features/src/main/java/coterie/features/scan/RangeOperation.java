package coterie.features.scan;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.storage.scan.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fills one page of a range read. It takes the values on which a {@link RangeQuorumRead} agrees,
 * and reads each remaining key individually. Those reads handle write-back, repair, transaction
 * intents and corruption.
 *
 * <p>It needs no timer, because it always waits for an operation that has the same deadline.
 */
public final class RangeOperation extends Operation<RangeOutcome> {

    private static final int MAX_CONCURRENT_KEY_READS = 16;

    /** A minimum is needed because keys and tombstones also count towards a replica's page size. */
    private static final int MIN_FETCH_BYTES = 64 << 10;

    private final RangeRequest request;
    private final RangeSource source;
    private final List<RangeOutcome.Entry> entries = new ArrayList<>();
    private final Deque<PendingKey> pending = new ArrayDeque<>();
    private RunSearch search = RunSearch.INITIAL;
    private byte @Nullable [] lastKey;
    private boolean hasMore;
    private boolean missesEarlierQuorum;
    private long pageBytes;
    private long fetchedBytes;
    private int deletedKeyCount;
    private int pendingReads;

    /** The coverage of the primaries for {@link RangeSource#otherN}. */
    private Coverage coverage = Coverage.COMPLETE;

    /** A fetched key, and its result once that is known. */
    private static final class PendingKey {
        private final Key key;
        private RangeOutcome.@Nullable Entry entry;

        PendingKey(Key key) {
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
        fetch(request.keyRange());
    }

    private void fetch(KeyRange keys) {
        // Requests one extra row for each deleted key so far, which doubles the page size with each
        // fetch during a run of deleted keys.
        int rows =
                Math.min(
                        request.limit() - entries.size() + deletedKeyCount + search.extraRows(),
                        RangeFetch.MAX_ROWS);
        int bytes =
                Math.clamp(
                        2 * (request.maxBytes() - pageBytes),
                        MIN_FETCH_BYTES,
                        RangeFetch.MAX_BYTES);
        RangeRequest page =
                new RangeRequest(keys, rows, bytes, request.n(), null, null, remainingNanos());
        new RangeQuorumRead(shard(), source, page, search, this::onPageFetched, this::finish)
                .start();
    }

    private void onPageFetched(RangeQuorumRead.ComparedPage page) {
        hasMore = page.hasMore();
        missesEarlierQuorum |= page.missesEarlierQuorum();
        search = page.nextSearch();
        coverage = coverage.and(page.coverage());
        for (RangeQuorumRead.Candidate candidate : page.candidates()) {
            PendingKey next = new PendingKey(candidate.key());
            RangeRow row = candidate.unanimousRow();
            if (row != null && row.deletedRun() != null) {
                resolve(next, new RangeOutcome.Entry(next.key, null, null));
            } else if (row != null) {
                resolve(next, source.resolveUnanimous(next.key, row, page.receipt()));
            }
            pending.add(next);
        }
        fillPage();
    }

    private void resolve(PendingKey pendingKey, RangeOutcome.@Nullable Entry entry) {
        pendingKey.entry = entry;
        missesEarlierQuorum |=
                entry != null && entry.ordinaryValue() != null && entry.ordinaryValue().isPartial();
        fetchedBytes += entry == null ? 0 : entry.sizeBytes();
    }

    private void fillPage() {
        if (!tryGrowReservation(fetchedBytes)) {
            finish(Failure.Overloaded.OVERLOADED);
            return;
        }
        while (!pending.isEmpty() && !isFull()) {
            RangeOutcome.Entry entry = pending.getFirst().entry;
            if (entry == null) {
                break;
            }
            lastKey = pending.remove().key.bytes();
            if (entry.isLive()) {
                entries.add(entry);
                pageBytes += entry.sizeBytes();
            } else {
                deletedKeyCount++;
            }
        }
        if (pending.isEmpty() && !hasMore) {
            finishPage(null);
        } else if (lastKey != null && (isFull() || remainingNanos() < request.timeoutNanos() / 2)) {
            // A short page makes progress where a full one would time out on every attempt.
            finishPage(lastKey);
        } else if (pending.isEmpty()) {
            fetch(lastKey == null ? request.keyRange() : request.keyRange().after(lastKey));
        } else {
            readUnresolvedKeys();
        }
    }

    private void finishPage(byte @Nullable [] next) {
        boolean isPartial = coverage.isPartial() && Objects.equals(request.n(), source.otherN());
        finish(
                new RangeOutcome.Page(
                        entries,
                        next,
                        new Coverage(
                                coverage.missingReplicas(), isPartial || missesEarlierQuorum)));
    }

    private boolean isFull() {
        return entries.size() == request.limit()
                || pageBytes >= request.maxBytes()
                || deletedKeyCount == RangeRequest.MAX_DELETED_KEYS_PER_PAGE;
    }

    private void readUnresolvedKeys() {
        List<PendingKey> batch =
                pending.stream()
                        .filter(pendingKey -> pendingKey.entry == null)
                        .limit(MAX_CONCURRENT_KEY_READS)
                        .toList();
        pendingReads = batch.size();
        for (PendingKey pendingKey : batch) {
            Consumer<RangeOutcome.Entry> onEntry =
                    entry -> {
                        resolve(pendingKey, entry);
                        if (--pendingReads == 0) {
                            fillPage();
                        }
                    };
            read(pendingKey.key, onEntry);
        }
    }

    /** Includes the primaries for the other N until they fail. */
    private void read(Key key, Consumer<RangeOutcome.Entry> onEntry) {
        if (source.otherN() == 0 || coverage.isPartial()) {
            source.read(key, Math.max(1, remainingNanos()), onEntry, this::finish);
            return;
        }
        Consumer<Failure> onFailure =
                failure -> {
                    if (failure instanceof Failure.QuorumNotMet notMet
                            && !notMet.mayHaveLostData()) {
                        coverage = coverage.and(Coverage.despite(notMet, true));
                        read(key, onEntry);
                    } else {
                        finish(failure);
                    }
                };
        source.requiringOtherN().read(key, Math.max(1, remainingNanos() / 3), onEntry, onFailure);
    }

    @Override
    protected void onDeadline() {
        throw new IllegalStateException(
                "unexpected deadline: a range read has no timer of its own");
    }
}
