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
    /**
     * Returns an empty history. A node that is not an initial member learns the voters from the
     * items that it receives.
     */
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

    /**
     * Whether this history contains a leader's item. Items up to the base always count, because
     * they are committed and so are the same for every later leader.
     */
    public boolean contains(ItemId id) {
        int count = countUpTo(id);
        return !base.id().isBefore(id) || (count > 0 && items.get(count - 1).id().equals(id));
    }

    public List<HistoryItem> itemsAfter(ItemId id) {
        return items.subList(countUpTo(id), items.size());
    }

    /**
     * Appends a leader's items after {@code previous}, which this history must contain. Existing
     * items are removed only on a conflict, so that a delayed message cannot undo a newer one.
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
     * Returns a copy without the items after the given one.
     *
     * @throws IllegalStateException if a committed item would be removed, which indicates a
     *     protocol bug
     */
    public History truncateAfter(ItemId id) {
        if (id.isBefore(committed.id())) {
            throw new IllegalStateException(
                    committed.id()
                            + " is committed, so the history cannot be truncated after "
                            + id);
        }
        return of(base, committed, items.subList(0, countUpTo(id)));
    }

    /**
     * Advances the commit position. Once there are twice {@code keepCount} committed items, only
     * the latest {@code keepCount} are kept.
     */
    History commit(HistoryPosition upTo, int keepCount) {
        int count = countUpTo(upTo.id());
        int dropCount = count >= 2 * keepCount ? count - keepCount : 0;
        return of(
                positionAfter(base, items.subList(0, dropCount)),
                upTo,
                items.subList(dropCount, items.size()));
    }

    /**
     * Restarts the history at a leader's snapshot. Later items are kept if the history contains
     * that position, since they may have been acknowledged.
     */
    History skipTo(HistoryPosition position) {
        return of(
                position,
                position,
                contains(position.id()) ? itemsAfter(position.id()) : List.of());
    }
}
