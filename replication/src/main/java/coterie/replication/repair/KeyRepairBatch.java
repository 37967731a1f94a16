package coterie.replication.repair;

import coterie.replication.shard.Event;
import coterie.replication.shard.SendWindow;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/** Repairs a batch of keys with a peer, a few at a time, within the background budget. */
final class KeyRepairBatch {

    /** The most keys of one exchange that are brought together at a time. */
    private static final int MAX_IN_FLIGHT = 64;

    /** What a key costs besides its values. */
    private static final long KEY_BYTES = 512;

    private final RepairContext repair;
    private final NodeId peer;
    private final Deque<Key> waiting;
    private final Consumer<KeyRepairBatch> listener;
    private final SendWindow inFlight = new SendWindow(MAX_IN_FLIGHT);

    /**
     * What the next key is taken to cost, since a peer's lists name no sizes. It rises at once with
     * a large record, and sinks by a quarter with each small one.
     */
    private long expectedBytes = SendWindow.BYTES;

    private boolean pausing;
    private int repaired;
    private int falseRepairs;
    private int absent;
    private int failed;

    /**
     * @param keys at least one
     * @param listener hears of the end, once
     */
    KeyRepairBatch(
            RepairContext repair, NodeId peer, List<Key> keys, Consumer<KeyRepairBatch> listener) {
        this.repair = repair;
        this.peer = peer;
        this.waiting = new ArrayDeque<>(keys);
        this.listener = listener;
    }

    /** Keys that differed and were brought together. */
    int repaired() {
        return repaired;
    }

    /** Keys that were equal by then. */
    int falseRepairs() {
        return falseRepairs;
    }

    /** Those of them that neither held. */
    int absent() {
        return absent;
    }

    /** Keys that may still differ. */
    int failed() {
        return failed;
    }

    void start() {
        while (!pausing && failed == 0 && !inFlight.isFull() && !waiting.isEmpty()) {
            repair(waiting.remove());
        }
        boolean nothingLeft = waiting.isEmpty() || failed > 0;
        if (nothingLeft && inFlight.isEmpty() && !pausing) {
            pausing = true;
            listener.accept(this);
        }
    }

    private void repair(Key key) {
        long counted = expectedBytes;
        inFlight.add(counted);
        KeyRepair[] one = new KeyRepair[1];
        one[0] = new KeyRepair(repair, key, peer, ending -> ended(ending, counted, one[0].bytes()));
        one[0].start();
    }

    private void ended(KeyRepair.Ending ending, long counted, long bytes) {
        inFlight.remove(counted);
        expectedBytes = Math.max(bytes, expectedBytes * 3 / 4);
        switch (ending) {
            case REPAIRED -> {
                repaired++;
                repair.shard().happened(Event.KEY_REPAIRED);
            }
            case FALSE -> {
                falseRepairs++;
                repair.shard().happened(Event.FALSE_REPAIR);
            }
            case ABSENT -> {
                falseRepairs++;
                absent++;
                repair.shard().happened(Event.FALSE_REPAIR);
            }
            case FAILED -> failed++;
        }
        long wait = repair.shard().budget().spendOnWrite(KEY_BYTES + bytes);
        if (wait > 0 && !pausing) {
            pausing = true;
            repair.shard().environment().after(wait, this::proceed);
        } else {
            start();
        }
    }

    private void proceed() {
        pausing = false;
        start();
    }
}
