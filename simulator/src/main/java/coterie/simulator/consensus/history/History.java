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
    public static History empty(Snapshot snapshot) {
        HistoryPosition start =
                new HistoryPosition(
                        ItemId.ZERO,
                        LogSlot.ZERO,
                        snapshot.slot().equals(LogSlot.ZERO) ? snapshot.voters() : Voters.EMPTY,
                        null);
        return of(start, start, List.of());
    }

    private static History of(
            HistoryPosition base, HistoryPosition committed, List<HistoryItem> items) {
        return new History(base, committed, positionAfter(base, items), List.copyOf(items));
    }

    private static HistoryPosition positionAfter(HistoryPosition from, List<HistoryItem> items) {
        HistoryPosition position = from;
        for (HistoryItem item : items) {
            position = position.after(item);
        }
        return position;
    }

    private int countUpTo(ItemId id) {
        int count = items.size();
        while (count > 0 && id.isBefore(items.get(count - 1).id())) {
            count--;
        }
        return count;
    }

    /** Whether it has this item of a leader's; what is committed every later leader has alike. */
    public boolean contains(ItemId id) {
        int count = countUpTo(id);
        return !base.id().isBefore(id) || (count > 0 && items.get(count - 1).id().equals(id));
    }

    public List<HistoryItem> itemsAfter(ItemId id) {
        return items.subList(countUpTo(id), items.size());
    }

    /**
     * Takes a leader's items behind one that it has. Its own go only where they differ, since a
     * late message must not take back what a later one brought.
     */
    public History merge(ItemId previous, List<HistoryItem> leaderItems) {
        ItemId lastCommon = previous;
        for (int i = 0; i < leaderItems.size(); i++) {
            if (!contains(leaderItems.get(i).id())) {
                List<HistoryItem> merged = new ArrayList<>(truncateAfter(lastCommon).items);
                merged.addAll(leaderItems.subList(i, leaderItems.size()));
                return of(base, committed, merged);
            }
            lastCommon = leaderItems.get(i).id();
        }
        return this;
    }

    /**
     * The same without the later items.
     *
     * @throws IllegalStateException where a committed item would go: the protocol is broken
     */
    public History truncateAfter(ItemId id) {
        if (id.isBefore(committed.id())) {
            throw new IllegalStateException(
                    committed.id() + " is committed, and would be cut after " + id);
        }
        return of(base, committed, items.subList(0, countUpTo(id)));
    }

    /** At twice as many committed items as are to be kept, the older ones go. */
    History commit(HistoryPosition upTo, int keepCount) {
        int count = countUpTo(upTo.id());
        int dropCount = count >= 2 * keepCount ? count - keepCount : 0;
        return of(
                positionAfter(base, items.subList(0, dropCount)),
                upTo,
                items.subList(dropCount, items.size()));
    }

    /** Begins at a leader's snapshot, and keeps what it has acknowledged beyond that. */
    History skipTo(HistoryPosition position) {
        return of(
                position,
                position,
                contains(position.id()) ? itemsAfter(position.id()) : List.of());
    }
}
