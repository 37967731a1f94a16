package coterie.storage.update;

/**
 * The counter from which a storage shard issues dots, the unique identifiers of writes. It is used
 * only inside a storage transaction.
 */
public interface DotSource {

    /**
     * Returns the shard's incarnation: a random id that is part of every dot, and is renewed when
     * the shard may have lost data.
     */
    long incarnation();

    /** Returns the last counter issued for any record, or 0 if there is none. */
    long lastCounter();

    /** Issues the next counter, which is persisted with the current transaction. */
    long nextCounter();

    /**
     * Switches to a new incarnation before the next dot is issued. Called when a peer has a dot of
     * the current incarnation beyond {@link #lastCounter}, which means that the data directory was
     * rolled back.
     */
    void renewIncarnation();
}
