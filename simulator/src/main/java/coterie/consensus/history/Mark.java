package coterie.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.Voters;
import org.jspecify.annotations.Nullable;

/**
 * What a history comes to up to an item.
 *
 * @param slot the last one that its items fill
 * @param change of voters that is under way, or null
 */
public record Mark(Stamp stamp, LogSlot slot, Voters voters, Entry.@Nullable ChangeVoters change) {
    public Mark after(Item item) {
        Voters next = item.voters();
        return new Mark(
                item.stamp(),
                item.decision() == null ? slot : slot.next(),
                next == null ? voters : next,
                next == null ? change : item.unfinished());
    }
}
