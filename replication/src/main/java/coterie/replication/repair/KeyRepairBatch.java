package coterie.replication.repair;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.SendWindow;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/** Repairs a batch of keys with a peer, a few at a time, within the background budget. */
final class KeyRepairBatch {

    /** The maximum number of keys that one session repairs concurrently. */
    private static final int MAX_IN_FLIGHT = 64;

    /** The budget cost of a key, in addition to its values. */
    private static final long KEY_OVERHEAD_BYTES = 512;

    private final RepairContext repairContext;
    private final NodeId peer;
    private final Deque<Key> waiting;
    private final Consumer<KeyRepairBatch> listener;
    private final SendWindow inFlight;

    /**
     * The estimated size of the next record, since a peer's listings contain no sizes. It rises
     * immediately after a large record, and falls by a quarter after each small one.
     */
    private long expectedBytes = SendWindow.MAX_BYTES;

    private boolean isPaused;
    private int repairedCount;
    private int alreadyEqualCount;
    private int absentCount;
    private int failedCount;

    /**
     * @param keys at least one
     * @param listener is called once, when the batch ends
     */
    KeyRepairBatch(
            RepairContext repairContext,
            NodeId peer,
            List<Key> keys,
            Consumer<KeyRepairBatch> listener) {
        this.repairContext = repairContext;
        this.peer = peer;
        this.inFlight = SendWindow.toPeer(repairContext.shard(), peer, MAX_IN_FLIGHT);
        this.waiting = new ArrayDeque<>(keys);
        this.listener = listener;
    }

    /**
     * Continues with the size estimate of the previous batch if the peer is in another region,
     * because learning it again would take ten long round trips.
     */
    void continueFrom(KeyRepairBatch previous) {
        if (repairContext.shard().placement().isInOtherRegion(peer)) {
            expectedBytes = previous.expectedBytes;
        }
    }

    /** The number of keys that differed and were merged. */
    int repairedCount() {
        return repairedCount;
    }

    /** The number of keys that turned out to be equal. */
    int alreadyEqualCount() {
        return alreadyEqualCount;
    }

    /** How many of the already equal keys were absent from both replicas. */
    int absentCount() {
        return absentCount;
    }

    /** The number of keys whose repair failed. */
    int failedCount() {
        return failedCount;
    }

    void start() {
        while (!isPaused && failedCount == 0 && !inFlight.isFull() && !waiting.isEmpty()) {
            repair(waiting.remove());
        }
        boolean nothingLeft = waiting.isEmpty() || failedCount > 0;
        if (nothingLeft && inFlight.isEmpty() && !isPaused) {
            isPaused = true;
            listener.accept(this);
        }
    }

    private void repair(Key key) {
        long reservedBytes = expectedBytes;
        inFlight.acquire(reservedBytes);
        KeyRepair[] keyRepair = new KeyRepair[1];
        keyRepair[0] =
                new KeyRepair(
                        repairContext,
                        key,
                        peer,
                        outcome ->
                                onKeyFinished(
                                        outcome, reservedBytes, keyRepair[0].transferredBytes()));
        keyRepair[0].start();
    }

    private void onKeyFinished(KeyRepair.Outcome outcome, long reservedBytes, long bytes) {
        inFlight.release(reservedBytes);
        expectedBytes = Math.max(bytes, expectedBytes * 3 / 4);
        switch (outcome) {
            case REPAIRED -> {
                repairedCount++;
                repairContext.shard().recordEvent(Event.KEY_REPAIRED);
            }
            case ALREADY_EQUAL -> {
                alreadyEqualCount++;
                repairContext.shard().recordEvent(Event.UNNECESSARY_KEY_REPAIR);
            }
            case ABSENT -> {
                alreadyEqualCount++;
                absentCount++;
                repairContext.shard().recordEvent(Event.UNNECESSARY_KEY_REPAIR);
            }
            case FAILED -> failedCount++;
        }
        long waitNanos = repairContext.shard().budget().spendOnWrite(KEY_OVERHEAD_BYTES + bytes);
        if (waitNanos > 0 && !isPaused) {
            isPaused = true;
            repairContext.shard().environment().schedule(waitNanos, this::resume);
        } else {
            start();
        }
    }

    private void resume() {
        isPaused = false;
        start();
    }
}
