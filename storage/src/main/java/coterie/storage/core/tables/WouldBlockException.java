package coterie.storage.core.tables;

import java.util.function.Consumer;

/** Ends a point read that would make the event loop wait for the disk. The read can be repeated. */
public final class WouldBlockException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final transient Consumer<SortedTables.View> wait;

    public WouldBlockException(Consumer<SortedTables.View> wait) {
        super(null, null, false, false);
        this.wait = wait;
    }

    /** Blocks until the read can make progress. The view belongs to the caller, and is closed. */
    public void await(SortedTables.View view) {
        wait.accept(view);
    }
}
