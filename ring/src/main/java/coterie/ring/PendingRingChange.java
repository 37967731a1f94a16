package coterie.ring;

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
     * The steps of a change, each with its own epoch. The new ring is settled after the last step.
     */
    public enum Step {
        /**
         * Reads go by the old ring, writes by both, and arriving replicas get what they lack. The
         * ordinals are stored: append only.
         */
        BEGIN,
        /** Reads go by the new ring, writes by both. */
        SWITCH
    }

    PendingRingChange withStep(Step newStep) {
        return new PendingRingChange(change, newStep, isCancelled, targetRing);
    }

    PendingRingChange rolledBackTo(Step newStep) {
        return new PendingRingChange(change, newStep, true, targetRing);
    }
}
