package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.api.StrongRequest.PlaceIntent;
import coterie.cluster.environment.Environment;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shares a busy key among regions, at its proposer. A distant client needs round trips between
 * reading a version and writing on that condition, so a nearby writer would always be first. A
 * region that keeps losing to another therefore gets a <em>turn</em>, in which only it may write.
 *
 * <p>Turns affect only when a request is proposed. The requests in flight bound the waiting writes.
 */
final class RegionTurns {
    static final int MAX_KEYS = 1_024;

    /** A turn ends when the region's losing nodes have written, or after this time. */
    static final long MAX_TURN_NANOS = 1_000_000_000L;

    /** A region that has not lost for this long is no longer trying. */
    private static final long RETRY_WINDOW_NANOS = 2 * MAX_TURN_NANOS;

    /** A request with a shorter timeout cannot afford to wait, and ignores turns. */
    private static final long MIN_TIMEOUT_NANOS = MAX_TURN_NANOS * 3 / 2;

    private final Environment environment;
    private final BiConsumer<StrongRequest, Consumer<StrongOutcome>> proposer;
    private final LinkedHashMap<Key, BusyKey> busyKeys = new LinkedHashMap<>(16, 0.75f, true);

    /** The node that received a client's request. */
    record Sender(NodeId node, String region) {}

    /** A region's conflicts since it began to lose. */
    private static final class Loss {
        final Map<NodeId, Integer> conflictCounts = new TreeMap<>();
        long nanos;

        /** Whether another region has written meanwhile. */
        boolean isOvertaken;
    }

    private record Turn(
            String region,
            long startNanos,
            Environment.Timer timeout,
            Set<NodeId> served,
            List<Runnable> waiting) {
        /** Each node writes once, so that the region's slower nodes get their chance. */
        boolean admits(Sender sender) {
            return region.equals(sender.region()) && !served.contains(sender.node());
        }
    }

    RegionTurns(
            Environment environment, BiConsumer<StrongRequest, Consumer<StrongOutcome>> proposer) {
        this.environment = environment;
        this.proposer = proposer;
    }

    /** Proposes a request, unless it has to yield to a turn. */
    void propose(Sender sender, StrongRequest request, Consumer<StrongOutcome> listener) {
        BusyKey busy = busyKeys.get(request.key());
        Turn turn = busy == null ? null : busy.turn;
        if (turn != null && !turn.admits(sender) && request.timeoutNanos() >= MIN_TIMEOUT_NANOS) {
            if (request.action() instanceof Change) {
                long deadline = environment.nanos() + request.timeoutNanos();
                turn.waiting()
                        .add(() ->
                                proposeNow(
                                        sender,
                                        request.withTimeout(
                                                Math.max(1, deadline - environment.nanos())),
                                        listener));
                return;
            }
            if (request.action() instanceof PlaceIntent) {
                // A waiting transaction would hold other keys that the region may need.
                // This makes its coordinator release them and retry.
                listener.accept(Failure.Overloaded.OVERLOADED);
                return;
            }
        }
        proposeNow(sender, request, listener);
    }

    private void proposeNow(
            Sender sender, StrongRequest request, Consumer<StrongOutcome> listener) {
        proposer.accept(
                request,
                outcome -> {
                    observe(sender, request, outcome);
                    listener.accept(outcome);
                });
    }

    private void observe(Sender sender, StrongRequest request, StrongOutcome outcome) {
        BusyKey busy = busyKeys.get(request.key());
        if (isConflict(request.action(), outcome)) {
            busyKeys.computeIfAbsent(request.key(), _ -> new BusyKey()).onConflict(sender);
            if (busyKeys.size() > MAX_KEYS) {
                busyKeys.pollFirstEntry();
            }
        } else if (busy != null && outcome instanceof StrongOutcome.Changed) {
            busy.onChanged(sender, request.action());
        }
    }

    private static boolean isConflict(StrongRequest.Action action, StrongOutcome outcome) {
        boolean hasFailed = outcome instanceof StrongOutcome.ConditionFailed;
        if (action instanceof PlaceIntent place) {
            return outcome instanceof StrongOutcome.RawRegister
                    || (hasFailed && place.condition() instanceof Condition.Unchanged);
        }
        return hasFailed
                && action instanceof Change change
                && change.condition() instanceof Condition.Unchanged;
    }

    private final class BusyKey {
        /** By region, in the order in which they began to lose. */
        private final Map<String, Loss> losses = new LinkedHashMap<>();

        private Map<Version, Sender> senderOfLastIntent = Map.of();
        private long nextTurnNanos = environment.nanos();
        private @Nullable Turn turn;

        void onConflict(Sender sender) {
            String region = sender.region();
            long now = environment.nanos();
            losses.values().removeIf(loss -> now - loss.nanos > RETRY_WINDOW_NANOS);
            Loss own = losses.computeIfAbsent(region, _ -> new Loss());
            own.nanos = now;
            own.conflictCounts.merge(sender.node(), 1, Integer::sum);
            boolean isNext =
                    losses.values().stream()
                            .filter(loss -> loss.isOvertaken)
                            .limit(1)
                            .anyMatch(own::equals);
            if (isNext && turn == null && now - nextTurnNanos >= 0) {
                turn =
                        new Turn(
                                region,
                                now,
                                environment.schedule(MAX_TURN_NANOS, () -> endTurnOf(region)),
                                new HashSet<>(),
                                new ArrayList<>());
            }
        }

        /** An intent counts only at its commit, because the transaction may lose on another key. */
        void onChanged(Sender sender, StrongRequest.Action action) {
            if (action instanceof Change) {
                onWritten(sender);
            } else if (action instanceof PlaceIntent place) {
                senderOfLastIntent = Map.of(place.intent().attempt(), sender);
            } else if (action instanceof StrongRequest.ResolveIntent resolve
                    && resolve.isCommitted()) {
                Sender writer = senderOfLastIntent.get(resolve.attempt());
                if (writer != null) {
                    onWritten(writer);
                }
            }
        }

        private void onWritten(Sender sender) {
            losses.values().forEach(loss -> loss.isOvertaken = true);
            Loss own = losses.get(sender.region());
            if (own != null && turn != null && turn.region().equals(sender.region())) {
                turn.served().add(sender.node());
                own.conflictCounts.remove(sender.node());
                // After a single conflict, the client may have retried through another node.
                if (own.conflictCounts.values().stream().anyMatch(count -> count > 1)) {
                    return;
                }
            }
            endTurnOf(sender.region());
        }

        private void endTurnOf(String region) {
            losses.remove(region);
            Turn ended = turn;
            if (ended != null && ended.region().equals(region)) {
                turn = null;
                ended.timeout().cancel();
                // Leaves the key open to all regions for at least half of the time.
                nextTurnNanos = environment.nanos() + (environment.nanos() - ended.startNanos());
                // Deferred, because the proposer may still be processing the current round.
                environment.schedule(0, () -> ended.waiting().forEach(Runnable::run));
            }
        }
    }
}
