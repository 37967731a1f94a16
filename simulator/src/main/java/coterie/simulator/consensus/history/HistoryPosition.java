package coterie.simulator.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.Voters;
import org.jspecify.annotations.Nullable;

/**
 * A position in a {@link History}, with the state that results from the items up to it.
 *
 * @param slot the last slot that those items fill
 * @param change the voter change in progress, or null
 */
public record HistoryPosition(
        ItemId stamp, LogSlot slot, Voters voters, Entry.@Nullable ChangeVoters change) {
    public HistoryPosition after(HistoryItem item) {
        Voters next = item.voters();
        return new HistoryPosition(
                item.stamp(),
                item.decision() == null ? slot : slot.next(),
                next == null ? voters : next,
                next == null ? change : item.unfinished());
    }
}
