package coterie.simulator.cluster;

import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A machine's simulated storage for one small state outside its shards. Each save replaces the
 * previous state, and a crash during a save leaves either the old state or the new one.
 */
public final class StateDisk {

    private byte[] savedState;
    private byte @Nullable [] pendingState;

    /**
     * @param initialState what is on the disk before the first save
     */
    public StateDisk(byte[] initialState) {
        this.savedState = initialState;
    }

    /** Returns the last durable state. */
    public byte[] read() {
        return savedState;
    }

    void beginSave(byte[] state) {
        pendingState = state;
    }

    /** Makes the save in progress durable. */
    void completeSave() {
        byte[] state = pendingState;
        if (state == null) {
            throw new IllegalStateException("no save is in progress");
        }
        savedState = state;
        pendingState = null;
    }

    /** Simulates a crash, in which a save in progress is either completed or lost. */
    void crash(SplittableRandom random) {
        byte[] state = pendingState;
        if (state != null && random.nextBoolean()) {
            savedState = state;
        }
        pendingState = null;
    }
}
