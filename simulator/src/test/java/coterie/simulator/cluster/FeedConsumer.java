package coterie.simulator.cluster;

import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.simulator.check.NamedValues;
import coterie.storage.binary.MalformedException;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Builds a copy of a bucket from its feed, and keeps its cursor as text. */
final class FeedConsumer {
    final ChangeFilter filter;

    /** The names of each key's values. */
    final SortedMap<Key, List<String>> bucketCopy = new TreeMap<>();

    /** The non-expiring values that reappeared after an event had replaced them. */
    final List<String> resurrected = new ArrayList<>();

    int eventCount;
    int restarts;
    boolean startsFromNow;
    private final FeedFault fault;
    private final Set<String> replaced = new TreeSet<>();
    private final Set<String> expiring = new TreeSet<>();
    private @Nullable String cursor;

    FeedConsumer(ChangeFilter filter, FeedFault fault) {
        this.filter = filter;
        this.fault = fault;
    }

    static ChangeFilter wholeBucketFilter(SimulatedCluster cluster, boolean isStrong) {
        return new ChangeFilter(
                ExpiryInterceptor.BUCKET_PREFIX,
                isStrong,
                new byte[0],
                0,
                cluster.partitioner().partitions());
    }

    FeedRequest request(Node node, int limit, long waitMillis) {
        try {
            FeedCursor since = cursor == null ? null : FeedCursor.decode(cursor, filter);
            return new FeedRequest(
                    filter,
                    since != null && fault == FeedFault.CURSOR_NEVER_EXPIRES
                            ? renewed(since, node)
                            : since,
                    startsFromNow && since == null,
                    limit,
                    waitMillis * Scenario.MILLIS,
                    3_000 * Scenario.MILLIS);
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static FeedCursor renewed(FeedCursor original, Node node) {
        return new FeedCursor(
                original.feedId(),
                node.clusterMillis(),
                original.shardCounts(),
                original.positions());
    }

    /** Applies a response of the feed, and returns whether the consumer has caught up. */
    boolean applyAndCheckCaughtUp(Node node, Object outcome) {
        if (outcome instanceof FeedOutcome.Events page) {
            page.events().forEach(this::apply);
            cursor =
                    (fault == FeedFault.ALWAYS_RENEWS_CURSOR
                                    ? renewed(page.cursor(), node)
                                    : page.cursor())
                            .encode(filter);
            return page.isCaughtUp();
        }
        if (outcome == FeedOutcome.Rejection.TOO_OLD
                || outcome == FeedOutcome.Rejection.OTHER_FEED) {
            restarts++;
            cursor = null;
            bucketCopy.clear();
            replaced.clear();
        }
        return false;
    }

    static List<Value> values(FeedOutcome.Event event) {
        if (event.isDeleted()) {
            return List.of();
        }
        return event.strongValue() != null
                ? List.of(event.strongValue().content())
                : Objects.requireNonNull(event.ordinaryValue()).siblings().values().stream()
                        .map(Sibling::value)
                        .filter(Content.class::isInstance)
                        .toList();
    }

    private void apply(FeedOutcome.Event event) {
        eventCount++;
        values(event).stream()
                .filter(Value::hasExpiry)
                .map(NamedValues::nameOf)
                .forEach(expiring::add);
        List<String> names = values(event).stream().map(NamedValues::nameOf).toList();
        names.stream()
                .filter(name -> replaced.contains(name) && !expiring.contains(name))
                .forEach(resurrected::add);
        List<String> previousNames =
                names.isEmpty()
                        ? bucketCopy.remove(event.key())
                        : bucketCopy.put(event.key(), names);
        if (previousNames != null) {
            previousNames.stream().filter(name -> !names.contains(name)).forEach(replaced::add);
        }
    }
}
