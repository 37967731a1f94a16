package coterie.storage.update;

/**
 * One update within an atomic commit.
 *
 * @param slot the record or hint to update
 * @param listener receives this step's outcome; if one step of a commit is rejected, all are
 */
public record CommitStep(Slot slot, Update update, UpdateListener listener) {

    public CommitStep {
        if (!slot.accepts(update)) {
            throw new IllegalArgumentException(update + " cannot be applied to " + slot);
        }
    }
}
