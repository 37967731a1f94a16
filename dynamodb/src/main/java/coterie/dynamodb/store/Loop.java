package coterie.dynamodb.store;

import coterie.replication.shard.Environment;
import coterie.storage.Mailbox;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * One shard's event loop: its thread, its clock, and the memory that its requests have reserved.
 */
public final class Loop {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;

    final NodeServices node;
    final long maxReservedBytes;
    long reservedBytes;
    private final Environment environment;
    private final Mailbox mailbox;

    public Loop(NodeServices node, Environment environment, Mailbox mailbox, int loopCount) {
        this.node = node;
        this.environment = environment;
        this.mailbox = mailbox;
        this.maxReservedBytes = node.maxRequestMemoryBytes() / loopCount;
    }

    public Environment environment() {
        return environment;
    }

    /** Runs the task on this loop. Any thread may call it. */
    public void post(Runnable task) {
        mailbox.post(task);
    }

    long nanos() {
        return environment.nanos();
    }

    RandomGenerator random() {
        return environment.random();
    }

    CompletableFuture<Void> delay(long nanos) {
        if (nanos <= 0) {
            return Futures.done();
        }
        CompletableFuture<Void> elapsed = new CompletableFuture<>();
        environment.schedule(nanos, () -> elapsed.complete(null));
        return elapsed;
    }
}
