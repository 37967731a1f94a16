package coterie.simulator.cluster;

import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A machine's simulated storage for one small state outside its shards. Each save replaces the
 * previous state, and a crash during a save leaves either the old state or the new one.
 */
final class StateDisk {

    private byte[] saved;
    private byte @Nullable [] saving;

    /**
     * @param first what is on the disk before the first save
     */
    StateDisk(byte[] first) {
        this.saved = first;
    }

    /** What it holds. */
    byte[] found() {
        return saved;
    }

    /** A save has begun. */
    void begin(byte[] state) {
        saving = state;
    }

    /** It has ended, and is durable. */
    void end() {
        byte[] ended = saving;
        if (ended == null) {
            throw new IllegalStateException("no save is under way");
        }
        saved = ended;
        saving = null;
    }

    /** The process has died, perhaps in the middle of a save. */
    void crash(SplittableRandom random) {
        byte[] halfway = saving;
        if (halfway != null && random.nextBoolean()) {
            saved = halfway;
        }
        saving = null;
    }
}
