package coterie.storage.core.tables;

/** Signals that the store has been closed or has stopped. */
public final class ClosedStoreException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    public ClosedStoreException() {
        super("the store is closed");
    }
}
