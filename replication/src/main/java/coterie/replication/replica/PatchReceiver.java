package coterie.replication.replica;

import coterie.cluster.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.update.Change;
import coterie.storage.update.MergeDelta;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Dot;
import coterie.storage.version.MapPatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Stores the patches of large maps in causal order. With several coordinators, a patch often
 * overtakes one that it builds on. It then waits briefly, because rejecting it would make its
 * sender transfer the whole map.
 *
 * <p>If the missing update does not arrive, only the newest patch is rejected. The whole map that
 * follows it lets the earlier and the later ones apply. If each were rejected in turn, a replica of
 * a busy map would never catch up.
 */
final class PatchReceiver {

    static final long MAX_WAIT_NANOS = 50_000_000;

    /** How long a whole map may take to arrive before it is requested again. */
    static final long MAX_TRANSFER_NANOS = 500_000_000;

    /** The limit on the memory of a shard's waiting patches. Further patches do not wait. */
    static final long MAX_WAITING_BYTES = 2 << 20;

    private static final long OVERHEAD_BYTES = 1 << 10;

    /**
     * A patch waits for at most a quarter of its timeout before the whole map is requested, which
     * leaves most of the time for sending that map.
     */
    private static final int TIMEOUT_TO_WAIT_RATIO = 4;

    private static final Comparator<Delivery> CAUSAL_ORDER =
            Comparator.comparingLong(Delivery::causalRank);

    private final ShardContext shard;
    private final Map<Key, List<Delivery>> waiting = new HashMap<>();
    private final Set<Key> requestedMaps = new HashSet<>();
    private long waitingBytes;

    PatchReceiver(ShardContext shard) {
        this.shard = shard;
    }

    void store(WriteRequest.ReplicatePatch request, Consumer<UpdateOutcome> listener) {
        new Delivery(request, listener).submit();
    }

    /** Retries the key's waiting patches if an update has changed its record. */
    void onUpdated(Key key, UpdateOutcome outcome) {
        if (!waiting.isEmpty() && outcome instanceof UpdateOutcome.Durable(Change.Store _)) {
            retry(key);
        }
    }

    private void requestWholeMap(Key key) {
        if (requestedMaps.add(key)) {
            shard.environment().schedule(MAX_TRANSFER_NANOS, () -> requestedMaps.remove(key));
            Collections.max(Objects.requireNonNull(waiting.get(key)), CAUSAL_ORDER).stopWaiting();
        }
    }

    private void retry(Key key) {
        List<Delivery> deliveries = waiting.remove(key);
        if (deliveries != null) {
            deliveries.sort(CAUSAL_ORDER);
            for (Delivery delivery : deliveries) {
                waitingBytes -= delivery.bytes();
                delivery.isWaiting = false;
                delivery.submit();
            }
        }
    }

    private final class Delivery implements UpdateListener {
        private final Key key;
        private final MapPatch patch;
        private final MergeDelta merge;
        private final long startNanos = shard.environment().nanos();
        private final long timeoutNanos;
        private final Epoch epoch = shard.epoch();
        private final Consumer<UpdateOutcome> listener;
        private boolean hasTimer;
        private boolean isWaiting;
        private boolean isOverdue;

        Delivery(WriteRequest.ReplicatePatch request, Consumer<UpdateOutcome> listener) {
            this.key = request.key();
            this.patch = request.patch();
            this.merge = new MergeDelta(patch, request.replicaCount());
            this.timeoutNanos = request.timeoutMillis() * 1_000_000L;
            this.listener = listener;
        }

        void submit() {
            if (epoch.equals(shard.epoch())) {
                shard.engine().update(key, merge, this);
            } else {
                // The ring has changed, so this node may no longer be a replica. Reject the patch:
                // the sender then sends the whole map, which is checked against the new ring.
                listener.accept(new UpdateOutcome.Durable(Change.VersionMismatch.VERSION_MISMATCH));
            }
        }

        long bytes() {
            return OVERHEAD_BYTES + merge.sizeBytes();
        }

        /** Exceeds the rank of every patch that this one builds on. */
        long causalRank() {
            return patch.baseContext().vector().stream().mapToLong(Dot::counter).sum();
        }

        @Override
        public boolean isCallerWaiting() {
            return shard.environment().nanos() - startNanos < timeoutNanos;
        }

        @Override
        public boolean needsOnApplied() {
            return false;
        }

        @Override
        public void onCompleted(UpdateOutcome outcome) {
            if (outcome instanceof UpdateOutcome.Durable(Change.VersionMismatch _)
                    && !isOverdue
                    && waitingBytes + bytes() <= MAX_WAITING_BYTES) {
                awaitEarlierUpdate();
            } else {
                listener.accept(outcome);
                onUpdated(key, outcome);
            }
        }

        private void awaitEarlierUpdate() {
            isWaiting = true;
            waitingBytes += bytes();
            waiting.computeIfAbsent(key, _ -> new ArrayList<>()).add(this);
            armTimer();
        }

        private void armTimer() {
            if (!hasTimer) {
                hasTimer = true;
                long waitNanos = Math.min(MAX_WAIT_NANOS, timeoutNanos / TIMEOUT_TO_WAIT_RATIO);
                shard.environment().schedule(waitNanos, this::onTimer);
            }
        }

        private void onTimer() {
            hasTimer = false;
            if (isWaiting && shard.environment().nanos() - startNanos >= timeoutNanos / 2) {
                stopWaiting();
            } else if (isWaiting) {
                armTimer();
                requestWholeMap(key);
            }
        }

        /** Tries once more, because a repair may have brought the missing update. */
        void stopWaiting() {
            isOverdue = true;
            retry(key);
        }
    }
}
