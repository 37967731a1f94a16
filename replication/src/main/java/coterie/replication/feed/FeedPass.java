package coterie.replication.feed;

import coterie.replication.api.Failure;
import coterie.replication.api.FeedCursor;
import coterie.replication.api.FeedCursor.ShardId;
import coterie.replication.api.FeedOutcome;
import coterie.replication.api.FeedRequest;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.FeedPeerRequest;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.ChangePosition;
import coterie.storage.ChangeScan;
import coterie.storage.Stamp;
import coterie.storage.StampScan;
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
 * Makes one page of a feed, in three stages. It gathers rows from all shards, finds those whose
 * stamp the consumer has already passed on another replica, and reads the keys of the others.
 *
 * <p>A shard's position moves only over rows that are covered by an event, so a row that cannot be
 * read holds up the rest of its shard. A shard that does not respond keeps its position.
 */
final class FeedPass extends Operation<FeedOutcome> {
    /** A page takes no more events after this many bytes of values. */
    static final long MAX_BYTES = 4L << 20;

    private static final int MAX_READS = 32;
    private static final int MIN_ROWS = 8;

    /** How long a stage waits for a shard. */
    private static final long MAX_STAGE_NANOS = 1_000_000_000L;

    private final FeedRequest request;
    private final FeedCursor cursor;
    private final EventReader reader;
    private final FeedSources sources;
    private final Epoch epoch;
    private final long beganMillis;
    private final SortedMap<ShardId, ChangeScan.Result> pages = new TreeMap<>();
    private final Set<ShardId> complete = new TreeSet<>();
    private final Set<KeyState> passed = new HashSet<>();
    private final Map<Key, Unread> unread = new LinkedHashMap<>();
    private final Map<Key, FeedOutcome.Event> events = new HashMap<>();
    private final Set<ShardId> blocked = new TreeSet<>();
    private Iterator<Unread> queue = Collections.emptyIterator();
    private Runnable endStage = () -> {};
    private @Nullable Failure failure;
    private int awaited;
    private long bytes;
    private boolean isAtEnd = true;

    private record KeyState(Key key, Stamp stamp) {}

    /** A row that covers all rows of one key, and the shards that they are from. */
    private record Unread(ChangeScan.Entry row, List<ShardId> shards) {
        Unread plus(Unread other) {
            Stamp newest = Collections.max(List.of(row.stamp(), other.row.stamp()));
            return new Unread(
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
        this.beganMillis = shard.clusterClock().millis();
    }

    void start() {
        armDeadline();
        stage(
                () -> List.copyOf(sources.shardCounts().keySet()).forEach(this::gather),
                () -> stage(this::findPassed, this::read));
    }

    void cancel() {
        end();
    }

    /** Whether the finished pass has left no row on a shard that responded. */
    boolean isAtEnd() {
        return isAtEnd;
    }

    private void stage(Runnable sends, Runnable next) {
        Environment.Timer timer =
                after(Math.min(MAX_STAGE_NANOS, request.timeoutNanos() / 4), () -> endStage.run());
        endStage =
                () -> {
                    timer.cancel();
                    forgetRequests();
                    next.run();
                };
        awaited = 1;
        sends.run();
        replied();
    }

    private <R extends PeerReply> void send(
            ShardId to, LongFunction<? extends PeerRequest<R>> message, Consumer<R> onReply) {
        if (to.member().equals(shard().self()) || shard().isInReach(to.member())) {
            awaited++;
            call(to.member(), message, onReply.andThen(_ -> replied()), _ -> replied());
        }
    }

    private void replied() {
        if (--awaited == 0 && !hasEnded()) {
            endStage.run();
        }
    }

    private void gather(NodeId member) {
        int shards = sources.shardCounts().values().stream().mapToInt(Integer::intValue).sum();
        // A key usually has three rows, of which one makes an event.
        int rows = Math.clamp(3L * request.limit() / shards, MIN_ROWS, ChangeScan.MAX_ROWS);
        Integer count = sources.shardCounts().get(member);
        for (ShardId source : sources.shardsOf(member)) {
            ChangePosition after =
                    request.skipsPast()
                            ? null
                            : cursor.positions().getOrDefault(source, ChangePosition.START);
            ChangeScan scan = new ChangeScan(request.filter(), cursor.feedId(), after, rows);
            send(
                    source,
                    id -> new FeedPeerRequest.Changes(id, epoch, source.index(), scan),
                    reply -> {
                        if (Objects.equals(count, reply.shards())) {
                            gathered(source, reply);
                        } else if (!Objects.equals(
                                sources.shardCounts().put(member, reply.shards()),
                                reply.shards())) {
                            gather(member);
                        }
                    });
        }
    }

    private void gathered(ShardId source, PeerReply.ChangePage reply) {
        pages.put(source, reply.page());
        if (reply.isComplete() && reply.page().isIndexed()) {
            complete.add(source);
        }
        if (reply.epoch().compareTo(shard().epoch()) > 0) {
            shard().fetchRing(source.member());
        }
    }

    /** Asks each key's other replicas. One that has just listed the key has no passed row of it. */
    private void findPassed() {
        Map<Key, List<ShardId>> listedBy = new LinkedHashMap<>();
        pages.forEach((source, page) ->
                page.entries()
                        .forEach(row ->
                                listedBy.computeIfAbsent(row.key(), _ -> new ArrayList<>())
                                        .add(source)));
        SortedMap<ShardId, List<Key>> asked = new TreeMap<>();
        listedBy.forEach((key, listers) ->
                sources.shardsOf(key).stream()
                        .filter(source -> !listers.contains(source))
                        .forEach(source ->
                                asked.computeIfAbsent(source, _ -> new ArrayList<>()).add(key)));
        asked.forEach((source, keys) -> {
            ChangeScan.Result page = pages.get(source);
            if (page != null && page.from().number() > 0) {
                StampScan scan =
                        new StampScan(
                                request.filter().ofCells(),
                                page.from(),
                                keys.subList(0, Math.min(keys.size(), StampScan.MAX_KEYS)));
                send(
                        source,
                        id -> new FeedPeerRequest.Stamps(id, epoch, source.index(), scan),
                        reply -> {
                            for (int i = 0; i < Math.min(keys.size(), reply.stamps().size()); i++) {
                                passed.add(new KeyState(keys.get(i), reply.stamps().get(i)));
                            }
                        });
            }
        });
    }

    private boolean isPassed(ChangeScan.Entry row) {
        return passed.contains(new KeyState(row.key(), row.stamp()));
    }

    /**
     * Takes the shards' rows round-robin, from a random shard on, so that a small limit starves
     * none.
     */
    private void read() {
        List<Map.Entry<ShardId, ChangeScan.Result>> left = new ArrayList<>(pages.entrySet());
        Collections.rotate(left, shard().environment().random().nextInt(Math.max(1, left.size())));
        for (int i = 0; !left.isEmpty(); i++) {
            int index = i;
            left.removeIf(page -> page.getValue().entries().size() <= index);
            for (Map.Entry<ShardId, ChangeScan.Result> page : left) {
                ChangeScan.Entry row = page.getValue().entries().get(index);
                if (!isPassed(row)) {
                    unread.merge(row.key(), new Unread(row, List.of(page.getKey())), Unread::plus);
                }
            }
        }
        queue = unread.values().iterator();
        awaited = 0;
        readMore();
    }

    private void readMore() {
        while (!hasEnded()
                && queue.hasNext()
                && awaited < MAX_READS
                && events.size() + awaited < request.limit()
                && bytes < MAX_BYTES) {
            Unread next = queue.next();
            if (!blocked.containsAll(next.shards())) {
                boolean isFirst = events.isEmpty() && awaited == 0;
                awaited++;
                reader.read(
                        next.row(),
                        Math.max(1, remainingNanos() * 3 / 4),
                        event -> take(event, isFirst),
                        failed -> block(next, failed));
            }
        }
        if (awaited == 0) {
            conclude();
        }
    }

    /** The first key is always taken, or large values behind it could keep the cursor in place. */
    private void take(FeedOutcome.Event event, boolean isFirst) {
        if (bytes < MAX_BYTES || isFirst) {
            events.put(event.key(), event);
            bytes += event.sizeBytes();
        }
        awaited--;
        readMore();
    }

    private void block(Unread key, Failure cause) {
        failure = cause;
        blocked.addAll(key.shards());
        awaited--;
        readMore();
    }

    @Override
    protected void expired() {
        if (failure == null) {
            failure = new Failure.NotReady("timed out reading the changed keys");
        }
        conclude();
    }

    private void conclude() {
        if (hasEnded()) {
            return;
        }
        SortedMap<ShardId, ChangePosition> positions = new TreeMap<>();
        Map<Key, FeedOutcome.Event> delivered = new LinkedHashMap<>();
        boolean hasMoved = false;
        for (NodeId member : sources.shardCounts().keySet()) {
            for (ShardId source : sources.shardsOf(member)) {
                ChangeScan.Result page = pages.get(source);
                ChangePosition position =
                        page == null ? cursor.positions().get(source) : advance(page, delivered);
                hasMoved |= page != null && !page.from().equals(position);
                if (position != null) {
                    positions.put(source, position);
                }
            }
        }
        if (failure != null && !hasMoved) {
            finish(failure);
        } else if (!shard().mayServeStrict()) {
            finish(new Failure.NoLease(shard().self()));
        } else {
            boolean isCaughtUp = isAtEnd && sources.meetEveryMajority(complete);
            FeedCursor next =
                    new FeedCursor(
                            cursor.feedId(),
                            isCaughtUp ? beganMillis : cursor.millis(),
                            sources.shardCounts(),
                            positions);
            finish(new FeedOutcome.Events(List.copyOf(delivered.values()), next, isCaughtUp));
        }
    }

    /** Moves over a page's rows as far as they are covered, and collects their events. */
    private ChangePosition advance(ChangeScan.Result page, Map<Key, FeedOutcome.Event> delivered) {
        long position = page.from().number();
        for (ChangeScan.Entry row : page.entries()) {
            if (!isPassed(row)) {
                FeedOutcome.Event event = events.get(row.key());
                if (event == null) {
                    isAtEnd = false;
                    return new ChangePosition(page.from().run(), position);
                }
                delivered.put(row.key(), event);
            }
            position = row.position();
        }
        isAtEnd &= page.isAtEnd();
        return new ChangePosition(page.from().run(), page.to());
    }
}
