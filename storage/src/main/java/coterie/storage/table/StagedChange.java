package coterie.storage.table;

import coterie.storage.update.Change;

/**
 * The planned change to one slot, and the action that applies it. Nothing changes until the action
 * runs.
 *
 * @param action applies the change; it is not run if another step of the same commit is rejected
 */
public record StagedChange(Change change, Runnable action) {

    /** Reports the given result without modifying any row. */
    public static StagedChange noOp(Change change) {
        return new StagedChange(change, () -> {});
    }
}
