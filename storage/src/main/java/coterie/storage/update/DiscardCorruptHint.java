package coterie.storage.update;

import coterie.storage.row.RecordLookup;

/**
 * An update that removes a hint if it is still unreadable. It records a pending repair ({@code
 * PendingRepair}), so that anti-entropy repair delivers the data instead. If only the hint's row in
 * the order index is corrupt, that row is rewritten. The engine submits this update itself when it
 * finds a corrupt hint.
 *
 * @param order the hint's order number
 */
public record DiscardCorruptHint(long order) implements Update {

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        return current instanceof RecordLookup.Corrupt
                ? Change.Remove.REMOVE
                : Change.VersionMismatch.VERSION_MISMATCH;
    }

    @Override
    public boolean canUseReservedSpace() {
        return true;
    }
}
