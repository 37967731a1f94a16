package coterie.replication.shard;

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

    /** The most that wait for late replies after their answer. */
    static final int MAX_LINGERING = 1_024;

    /** The most read repairs in progress, and the most surveys. */
    private static final int MAX_AFTER_READS = 256;

    private final Set<Operation<?>> lingering = new LinkedHashSet<>();
    private final SendWindow repairs = new SendWindow(MAX_AFTER_READS);
    private final SendWindow surveys = new SendWindow(MAX_AFTER_READS);
    private @Nullable Operation<?> first;
    private @Nullable Operation<?> last;

    void add(Operation<?> operation) {
        Operation<?> before = last;
        operation.previous = before;
        if (before == null) {
            first = operation;
        } else {
            before.next = operation;
        }
        last = operation;
    }

    void remove(Operation<?> operation) {
        Operation<?> before = operation.previous;
        Operation<?> after = operation.next;
        if (before == null) {
            first = after;
        } else {
            before.next = after;
        }
        if (after == null) {
            last = before;
        } else {
            after.previous = before;
        }
        operation.previous = null;
        operation.next = null;
    }

    /** Whether the operation may go on after its answer, to hear late replies. */
    public boolean mayLinger(Operation<?> operation) {
        return lingering.contains(operation)
                || (lingering.size() < MAX_LINGERING
                        && operation.hasRoomToLinger()
                        && lingering.add(operation));
    }

    public void lingersNoMore(Operation<?> operation) {
        lingering.remove(operation);
    }

    /** While it is full, a read leaves its repair to the next one. */
    public SendWindow repairs() {
        return repairs;
    }

    /** They send no records, so large repairs keep none of them from beginning. */
    public SendWindow surveys() {
        return surveys;
    }

    /** Tells each that the ring has changed, but for those that end meanwhile. */
    public void ringChanged() {
        List<Operation<?>> all = new ArrayList<>();
        for (Operation<?> each = first; each != null; each = each.next) {
            all.add(each);
        }
        for (Operation<?> each : all) {
            if (!each.hasEnded()) {
                each.ringChanged();
            }
        }
    }
}
