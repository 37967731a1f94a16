package coterie.features.feed;

import coterie.cluster.api.Failure;
import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedCursor.ShardId;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.cluster.environment.Environment;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangePosition;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.StampScan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of a change feed in three stages. It collects change index rows from all shards,
 * skips the rows whose version stamp the consumer has already received through another replica, and
 * reads the keys of the remaining rows.
 *
 * <p>A shard's position advances only over rows that an event covers, so a key that cannot be read
 * blocks the later rows of its shard. A shard that does not respond keeps its position.
 */
final class FeedPass extends Operation<FeedOutcome> {
    /** A page takes no more events after this many bytes of values. */
    static final long MAX_BYTES = 4L << 20;

    private static final int MAX_CONCURRENT_READS = 32;
    private static final int MIN_ROWS_PER_SHARD = 8;

    /** How long a stage waits for a shard. */
    private static final long MAX_STAGE_NANOS = 1_000_000_000L;

    private final FeedRequest request;
    private final FeedCursor cursor;
    private final EventReader reader;
    private final FeedSources sources;
    private final Epoch epoch;
    private final long startMillis;
    private final SortedMap<ShardId, ChangeScan.Result> pages = new TreeMap<>();
    private final Set<ShardId> completeShards = new TreeSet<>();
    private final Set<KeyAndStamp> consumedVersions = new HashSet<>();
    private final Map<Key, PendingRead> pendingReads = new LinkedHashMap<>();
    private final Map<Key, FeedOutcome.Event> events = new HashMap<>();
    private final Set<ShardId> blockedShards = new TreeSet<>();
    private Iterator<PendingRead> readQueue = Collections.emptyIterator();
    private Runnable endStage = () -> {};
    private @Nullable Failure failure;
    private int pendingReplies;
    private long eventBytes;
    private boolean isAtEnd = true;

    private record KeyAndStamp(Key key, Stamp stamp) {}

    /** A key to read: the merge of all its index rows, and the shards that returned them. */
    private record PendingRead(ChangeScan.Entry row, List<ShardId> shards) {
        PendingRead plus(PendingRead other) {
            Stamp newest = Collections.max(List.of(row.stamp(), other.row.stamp()));
            return new PendingRead(
                    new ChangeScan.Entry(
                            0, row.key(), newest, row.context().join(other.row.context())),
                    Stream.concat(shards.stream(), other.shards.stream()).toList());
        }
    }

    FeedPass(
            ShardContext shard,
            FeedRequest request,
            FeedCursor cursor,
            EventReader reader,
            Consumer<FeedOutcome> listener) {
        super(shard, request.timeoutNanos(), listener);
        this.request = request;
        this.cursor = cursor;
        this.reader = reader;
        this.sources = new FeedSources(shard, request.filter(), cursor);
        this.epoch = shard.epoch();
        this.startMillis = shard.clusterClock().millis();
    }

    void start() {
        armDeadline();
        runStage(
                () -> List.copyOf(sources.shardCounts().keySet()).forEach(this::requestChanges),
                () -> runStage(this::findConsumed, this::readKeys));
    }

    void cancel() {
        endWithoutResult();
    }

    /** Whether the finished pass consumed all rows of the shards that responded. */
    boolean isAtEnd() {
        return isAtEnd;
    }

    private void runStage(Runnable sendRequests, Runnable nextStage) {
        Environment.Timer timer =
                schedule(
                        Math.min(MAX_STAGE_NANOS, request.timeoutNanos() / 4),
                        () -> endStage.run());
        endStage =
                () -> {
                    timer.cancel();
                    abandonRequests();
                    nextStage.run();
                };
        pendingReplies = 1;
        sendRequests.run();
        onRequestDone();
    }

    private <R extends PeerReply> void send(
            ShardId to, LongFunction<? extends PeerRequest<R>> message, Consumer<R> onReply) {
        if (to.member().equals(shard().self()) || shard().isResponsive(to.member())) {
            pendingReplies++;
            call(to.member(), message, onReply.andThen(_ -> onRequestDone()), _ -> onRequestDone());
        }
    }

    private void onRequestDone() {
        if (--pendingReplies == 0 && !hasEnded()) {
            endStage.run();
        }
    }

    private void requestChanges(NodeId member) {
        int totalShards = sources.shardCounts().values().stream().mapToInt(Integer::intValue).sum();
        // A key usually has a row on each of three replicas, but yields only one event.
        int rowsPerShard =
                Math.clamp(
                        3L * request.limit() / totalShards,
                        MIN_ROWS_PER_SHARD,
                        ChangeScan.MAX_ROWS);
        Integer assumedShardCount = sources.shardCounts().get(member);
        for (ShardId source : sources.shardsOf(member)) {
            ChangePosition after =
                    request.startsFromNow()
                            ? null
                            : cursor.positions().getOrDefault(source, ChangePosition.START);
            ChangeScan scan =
                    new ChangeScan(request.filter(), cursor.feedId(), after, rowsPerShard);
            send(
                    source,
                    id -> new FeedPeerRequest.Changes(id, epoch, source.index(), scan),
                    reply -> {
                        if (Objects.equals(assumedShardCount, reply.shardCount())) {
                            onChangePage(source, reply);
                        } else if (!Objects.equals(
                                sources.shardCounts().put(member, reply.shardCount()),
                                reply.shardCount())) {
                            requestChanges(member);
                        }
                    });
        }
    }

    private void onChangePage(ShardId source, FeedPeerRequest.ChangePage reply) {
        pages.put(source, reply.page());
        if (reply.isComplete() && reply.page().isIndexComplete()) {
            completeShards.add(source);
        }
        if (reply.epoch().compareTo(shard().epoch()) > 0) {
            shard().fetchRing(source.member());
        }
    }

    /**
     * Asks each key's other replicas which stamp the consumer has already received from them. A
     * replica that has just returned the key is skipped, because its only row for the key is not
     * consumed yet.
     */
    private void findConsumed() {
        Map<Key, List<ShardId>> shardsByKey = new LinkedHashMap<>();
        pages.forEach((source, page) ->
                page.entries()
                        .forEach(row ->
                                shardsByKey
                                        .computeIfAbsent(row.key(), _ -> new ArrayList<>())
                                        .add(source)));
        SortedMap<ShardId, List<Key>> keysByShard = new TreeMap<>();
        shardsByKey.forEach((key, listingShards) ->
                sources.shardsOf(key).stream()
                        .filter(source -> !listingShards.contains(source))
                        .forEach(source ->
                                keysByShard
                                        .computeIfAbsent(source, _ -> new ArrayList<>())
                                        .add(key)));
        keysByShard.forEach((source, keys) -> {
            ChangeScan.Result page = pages.get(source);
            if (page != null && page.from().sequence() > 0) {
                StampScan scan =
                        new StampScan(
                                request.filter().forRegisters(),
                                page.from(),
                                keys.subList(0, Math.min(keys.size(), StampScan.MAX_KEYS)));
                send(
                        source,
                        id -> new FeedPeerRequest.Stamps(id, epoch, source.index(), scan),
                        reply -> {
                            for (int i = 0; i < Math.min(keys.size(), reply.stamps().size()); i++) {
                                consumedVersions.add(
                                        new KeyAndStamp(keys.get(i), reply.stamps().get(i)));
                            }
                        });
            }
        });
    }

    private boolean isConsumed(ChangeScan.Entry row) {
        return consumedVersions.contains(new KeyAndStamp(row.key(), row.stamp()));
    }

    /**
     * Takes the shards' rows round-robin, starting at a random shard, so that a small limit starves
     * no shard.
     */
    private void readKeys() {
        List<Map.Entry<ShardId, ChangeScan.Result>> remainingPages =
                new ArrayList<>(pages.entrySet());
        Collections.rotate(
                remainingPages,
                shard().environment().random().nextInt(Math.max(1, remainingPages.size())));
        for (int i = 0; !remainingPages.isEmpty(); i++) {
            int index = i;
            remainingPages.removeIf(page -> page.getValue().entries().size() <= index);
            for (Map.Entry<ShardId, ChangeScan.Result> page : remainingPages) {
                ChangeScan.Entry row = page.getValue().entries().get(index);
                if (!isConsumed(row)) {
                    pendingReads.merge(
                            row.key(),
                            new PendingRead(row, List.of(page.getKey())),
                            PendingRead::plus);
                }
            }
        }
        readQueue = pendingReads.values().iterator();
        pendingReplies = 0;
        readMore();
    }

    private void readMore() {
        while (!hasEnded()
                && readQueue.hasNext()
                && pendingReplies < MAX_CONCURRENT_READS
                && events.size() + pendingReplies < request.limit()
                && eventBytes < MAX_BYTES) {
            PendingRead pendingRead = readQueue.next();
            if (!blockedShards.containsAll(pendingRead.shards())) {
                boolean isFirstKeyOfPage = events.isEmpty() && pendingReplies == 0;
                pendingReplies++;
                reader.read(
                        pendingRead.row(),
                        Math.max(1, remainingNanos() * 3 / 4),
                        event -> onKeyRead(event, isFirstKeyOfPage),
                        cause -> onReadFailed(pendingRead, cause));
            }
        }
        if (pendingReplies == 0) {
            finishPage();
        }
    }

    /**
     * The first key is always included. Otherwise large values of later keys could fill every page,
     * and the cursor would never advance.
     */
    private void onKeyRead(FeedOutcome.Event event, boolean isFirstKeyOfPage) {
        if (eventBytes < MAX_BYTES || isFirstKeyOfPage) {
            events.put(event.key(), event);
            eventBytes += event.sizeBytes();
        }
        pendingReplies--;
        readMore();
    }

    private void onReadFailed(PendingRead pendingRead, Failure cause) {
        failure = cause;
        blockedShards.addAll(pendingRead.shards());
        pendingReplies--;
        readMore();
    }

    @Override
    protected void onDeadline() {
        if (failure == null) {
            failure = new Failure.NotReady("timed out reading the changed keys");
        }
        finishPage();
    }

    private void finishPage() {
        if (hasEnded()) {
            return;
        }
        SortedMap<ShardId, ChangePosition> positions = new TreeMap<>();
        Map<Key, FeedOutcome.Event> delivered = new LinkedHashMap<>();
        boolean hasCursorAdvanced = false;
        for (NodeId member : sources.shardCounts().keySet()) {
            for (ShardId source : sources.shardsOf(member)) {
                ChangeScan.Result page = pages.get(source);
                ChangePosition position =
                        page == null ? cursor.positions().get(source) : advance(page, delivered);
                hasCursorAdvanced |= page != null && !page.from().equals(position);
                if (position != null) {
                    positions.put(source, position);
                }
            }
        }
        if (failure != null && !hasCursorAdvanced) {
            finish(failure);
        } else if (!shard().mayServeStrict()) {
            finish(shard().noLease());
        } else {
            boolean isCaughtUp = isAtEnd && sources.intersectsEveryMajority(completeShards);
            FeedCursor nextCursor =
                    new FeedCursor(
                            cursor.feedId(),
                            isCaughtUp ? startMillis : cursor.caughtUpAtMillis(),
                            sources.shardCounts(),
                            positions);
            finish(new FeedOutcome.Events(List.copyOf(delivered.values()), nextCursor, isCaughtUp));
        }
    }

    /**
     * Advances to the page's first row that is neither consumed nor read, and collects the events
     * before it.
     */
    private ChangePosition advance(ChangeScan.Result page, Map<Key, FeedOutcome.Event> delivered) {
        long position = page.from().sequence();
        for (ChangeScan.Entry row : page.entries()) {
            if (!isConsumed(row)) {
                FeedOutcome.Event event = events.get(row.key());
                if (event == null) {
                    isAtEnd = false;
                    return new ChangePosition(page.from().runId(), position);
                }
                delivered.put(row.key(), event);
            }
            position = row.position();
        }
        isAtEnd &= page.isAtEnd();
        return new ChangePosition(page.from().runId(), page.to());
    }
}
