package coterie.storage;

/**
 * The single-threaded executor on which a shard's request handling and callbacks run. It is a real
 * thread, or a simulated one in tests.
 */
@FunctionalInterface
public interface Mailbox {

    /** Runs the task after all previously posted tasks. Safe to call from any thread. */
    void post(Runnable task);
}
