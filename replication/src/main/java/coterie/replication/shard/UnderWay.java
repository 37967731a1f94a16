package coterie.replication.shard;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operations of one shard that have not ended, in the order in which they began. They are the
 * links of the chain themselves, so that a request costs no entry.
 */
public final class UnderWay {

    /** The most that wait for late replies after their answer. */
    static final int MAX_LINGERING = 1_024;

    /** The most read repairs under way; a read beyond leaves the repair to the next one. */
    static final int MAX_REPAIRS = 256;

    private final Set<Operation> lingering = new LinkedHashSet<>();
    private int repairs;
    private @Nullable Operation first;
    private @Nullable Operation last;

    void add(Operation operation) {
        Operation before = last;
        operation.previous = before;
        if (before == null) {
            first = operation;
        } else {
            before.next = operation;
        }
        last = operation;
    }

    void remove(Operation operation) {
        Operation before = operation.previous;
        Operation after = operation.next;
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
    public boolean mayLinger(Operation operation) {
        return lingering.contains(operation)
                || (lingering.size() < MAX_LINGERING
                        && operation.hasRoomToLinger()
                        && lingering.add(operation));
    }

    public void lingersNoMore(Operation operation) {
        lingering.remove(operation);
    }

    /** Whether one more read repair may begin; it is to be told of the end. */
    public boolean mayRepair() {
        if (repairs == MAX_REPAIRS) {
            return false;
        }
        repairs++;
        return true;
    }

    public void repairEnded() {
        repairs--;
    }

    /** Tells each that the ring has changed, but for those that end meanwhile. */
    public void ringChanged() {
        List<Operation> all = new ArrayList<>();
        for (Operation each = first; each != null; each = each.next) {
            all.add(each);
        }
        for (Operation each : all) {
            if (!each.hasEnded()) {
                each.ringChanged();
            }
        }
    }
}
