package coterie.ring;

import java.util.List;

/**
 * A ring change in progress.
 *
 * @param change the requested change
 * @param step the current step
 * @param isCancelled whether the change is being rolled back
 * @param targetRing the target ring
 */
public record PendingRingChange(
        RingChange change, Step step, boolean isCancelled, Ring targetRing) {

    /**
     * The steps of a change, each with its own epoch. After the last step, only the new ring
     * remains. The ordinals are stored on disk, so only append constants.
     */
    public enum Step {
        /**
         * Reads use the old ring and writes use both rings, while the new replicas copy the
         * existing data.
         */
        BEGIN,
        /** Reads use the new ring, and writes use both rings. */
        SWITCH
    }

    /** The departing members that the change does not wait for. */
    public List<NodeId> deadMembers() {
        return change.treatsDepartingAsDead() ? change.departingMembers() : List.of();
    }

    PendingRingChange withStep(Step newStep) {
        return new PendingRingChange(change, newStep, isCancelled, targetRing);
    }

    PendingRingChange rolledBackTo(Step newStep) {
        return new PendingRingChange(change, newStep, true, targetRing);
    }
}
