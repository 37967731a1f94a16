package coterie.storage;

/**
 * The single-threaded executor on which a shard's roles run: a real thread, or its equivalent in
 * virtual time.
 */
@FunctionalInterface
public interface Mailbox {

    /** Runs the task there, after all that was posted before. Safe to call from any thread. */
    void post(Runnable task);
}
