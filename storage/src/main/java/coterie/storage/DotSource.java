package coterie.storage;

/**
 * The counter from which a storage shard issues all its dots. It is used only inside a storage
 * transaction.
 */
public interface DotSource {

    /** The shard's incarnation, part of every actor's name. */
    long incarnation();

    /** The last counter issued under whatever record, 0 if none. */
    long lastCounter();

    /** Takes the next counter. It is persisted with the transaction that asked for it. */
    long nextCounter();

    /**
     * Goes on under a new incarnation, before the next dot: somebody has shown a dot of this one
     * that this shard does not remember having issued, so its directory was copied back.
     */
    void renewIncarnation();
}
