package coterie.simulator.consensus.history;

import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import java.util.ArrayList;
import java.util.List;

/**
 * A node's copy of the Raft or ZAB log. Two histories that contain an item with the same {@link
 * ItemId} are identical up to that item. This holds because one leader created the item once, and a
 * follower appends it only after the leader's preceding item.
 *
 * @param base the state after the items that a snapshot has replaced
 */
public record History(
        HistoryPosition base,
        HistoryPosition committed,
        HistoryPosition last,
        List<HistoryItem> items) {
    /** An empty one. A node that is no founder learns who votes from the items that it is sent. */
    public static History empty(Snapshot known) {
        HistoryPosition start =
                new HistoryPosition(
                        ItemId.ZERO,
                        LogSlot.ZERO,
                        known.slot().equals(LogSlot.ZERO) ? known.voters() : Voters.NOBODY,
                        null);
        return of(start, start, List.of());
    }

    private static History of(
            HistoryPosition base, HistoryPosition committed, List<HistoryItem> items) {
        return new History(base, committed, fold(base, items), List.copyOf(items));
    }

    private static HistoryPosition fold(HistoryPosition from, List<HistoryItem> items) {
        HistoryPosition mark = from;
        for (HistoryItem item : items) {
            mark = mark.after(item);
        }
        return mark;
    }

    private int countUpTo(ItemId stamp) {
        int count = items.size();
        while (count > 0 && stamp.isBefore(items.get(count - 1).stamp())) {
            count--;
        }
        return count;
    }

    /** Whether it has this item of a leader's; what is committed every later leader has alike. */
    public boolean has(ItemId stamp) {
        int count = countUpTo(stamp);
        return !base.stamp().isBefore(stamp)
                || (count > 0 && items.get(count - 1).stamp().equals(stamp));
    }

    public List<HistoryItem> after(ItemId stamp) {
        return items.subList(countUpTo(stamp), items.size());
    }

    /**
     * Takes a leader's items behind one that it has. Its own go only where they differ, since a
     * late message must not take back what a later one brought.
     */
    public History merge(ItemId previous, List<HistoryItem> theirs) {
        ItemId common = previous;
        for (int i = 0; i < theirs.size(); i++) {
            if (!has(theirs.get(i).stamp())) {
                List<HistoryItem> merged = new ArrayList<>(cutAfter(common).items);
                merged.addAll(theirs.subList(i, theirs.size()));
                return of(base, committed, merged);
            }
            common = theirs.get(i).stamp();
        }
        return this;
    }

    /**
     * The same without the later items.
     *
     * @throws IllegalStateException where a committed item would go: the protocol is broken
     */
    public History cutAfter(ItemId stamp) {
        if (stamp.isBefore(committed.stamp())) {
            throw new IllegalStateException(
                    committed.stamp() + " is committed, and would be cut after " + stamp);
        }
        return of(base, committed, items.subList(0, countUpTo(stamp)));
    }

    /** At twice as many committed items as are to be kept, the older ones go. */
    History commit(HistoryPosition upTo, int kept) {
        int count = countUpTo(upTo.stamp());
        int dropped = count >= 2 * kept ? count - kept : 0;
        return of(
                fold(base, items.subList(0, dropped)), upTo, items.subList(dropped, items.size()));
    }

    /** Begins at a leader's snapshot, and keeps what it has acknowledged beyond that. */
    History leapTo(HistoryPosition mark) {
        return of(mark, mark, has(mark.stamp()) ? after(mark.stamp()) : List.of());
    }
}
