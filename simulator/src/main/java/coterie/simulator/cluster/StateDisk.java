package coterie.simulator.cluster;

import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A machine's simulated storage for one small state outside its shards. Each save replaces the
 * previous state, and a crash during a save leaves either the old state or the new one.
 */
final class StateDisk {

    private byte[] savedState;
    private byte @Nullable [] pendingState;

    /**
     * @param initialState what is on the disk before the first save
     */
    StateDisk(byte[] initialState) {
        this.savedState = initialState;
    }

    /** What it holds. */
    byte[] read() {
        return savedState;
    }

    /** A save has begun. */
    void beginSave(byte[] state) {
        pendingState = state;
    }

    /** It has ended, and is durable. */
    void completeSave() {
        byte[] state = pendingState;
        if (state == null) {
            throw new IllegalStateException("no save is under way");
        }
        savedState = state;
        pendingState = null;
    }

    /** The process has died, perhaps in the middle of a save. */
    void crash(SplittableRandom random) {
        byte[] state = pendingState;
        if (state != null && random.nextBoolean()) {
            savedState = state;
        }
        pendingState = null;
    }
}
