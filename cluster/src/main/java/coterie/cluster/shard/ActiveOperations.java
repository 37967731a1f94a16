package coterie.cluster.shard;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operations in flight on one shard, in the order in which they started. It is an intrusive
 * linked list, so a request allocates no entry.
 */
public final class ActiveOperations {

    /**
     * The maximum number of operations that have responded to the client, and still wait for late
     * replies.
     */
    static final int MAX_AWAITING_LATE_REPLIES = 1_024;

    /** The limit on concurrent read repairs, and separately on cluster-wide context reads. */
    private static final int MAX_READ_REPAIRS_OR_CONTEXT_READS = 256;

    private static final int MAX_READ_CHECKS = 256;

    private final Set<Operation<?>> awaitingLateReplies = new LinkedHashSet<>();
    private final SendWindow readRepairLimiter = new SendWindow(MAX_READ_REPAIRS_OR_CONTEXT_READS);
    private final SendWindow contextReadLimiter = new SendWindow(MAX_READ_REPAIRS_OR_CONTEXT_READS);
    private final SendWindow readCheckLimiter = new SendWindow(MAX_READ_CHECKS);
    private @Nullable Operation<?> first;
    private @Nullable Operation<?> last;

    void add(Operation<?> operation) {
        Operation<?> previous = last;
        operation.previous = previous;
        if (previous == null) {
            first = operation;
        } else {
            previous.next = operation;
        }
        last = operation;
    }

    void remove(Operation<?> operation) {
        Operation<?> previous = operation.previous;
        Operation<?> next = operation.next;
        if (previous == null) {
            first = next;
        } else {
            previous.next = next;
        }
        if (next == null) {
            last = previous;
        } else {
            next.previous = previous;
        }
        operation.previous = null;
        operation.next = null;
    }

    /**
     * Lets the operation wait for late replies after its response. Returns false if a count or
     * memory limit is reached.
     */
    public boolean tryAwaitLateReplies(Operation<?> operation) {
        return awaitingLateReplies.contains(operation)
                || (awaitingLateReplies.size() < MAX_AWAITING_LATE_REPLIES
                        && operation.hasMemoryToAwaitLateReplies()
                        && awaitingLateReplies.add(operation));
    }

    public void stopAwaitingLateReplies(Operation<?> operation) {
        awaitingLateReplies.remove(operation);
    }

    /** Limits the read repairs in flight. While it is full, reads skip their repair. */
    public SendWindow readRepairLimiter() {
        return readRepairLimiter;
    }

    /**
     * Limits the cluster-wide context reads in flight. It is separate, so that large read repairs
     * cannot block them.
     */
    public SendWindow contextReadLimiter() {
        return contextReadLimiter;
    }

    /** Limits the read checks in flight. */
    public SendWindow readCheckLimiter() {
        return readCheckLimiter;
    }

    /** Notifies all operations, except those that end during the iteration. */
    public void onRingChanged() {
        List<Operation<?>> snapshot = new ArrayList<>();
        for (Operation<?> operation = first; operation != null; operation = operation.next) {
            snapshot.add(operation);
        }
        for (Operation<?> operation : snapshot) {
            if (!operation.hasEnded()) {
                operation.onRingChanged();
            }
        }
    }
}
