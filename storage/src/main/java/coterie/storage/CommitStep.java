package coterie.storage;

/**
 * One update within a commit, with the slot that it applies to.
 *
 * @param listener receives this step's outcome; if one step of a commit is rejected, all are
 */
public record CommitStep(Slot slot, Update update, UpdateListener listener) {

    public CommitStep {
        if (!slot.accepts(update)) {
            throw new IllegalArgumentException(update + " is not meant for " + slot);
        }
    }
}
