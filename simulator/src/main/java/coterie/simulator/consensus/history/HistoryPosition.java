package coterie.simulator.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.Voters;
import org.jspecify.annotations.Nullable;

/**
 * A position in a {@link History}, with the state that results from the items up to it.
 *
 * @param slot the last slot that those items fill
 * @param pendingVoterChange the voter change in progress, or null
 */
public record HistoryPosition(
        ItemId id, LogSlot slot, Voters voters, Entry.@Nullable ChangeVoters pendingVoterChange) {
    public HistoryPosition after(HistoryItem item) {
        Voters newVoters = item.voters();
        return new HistoryPosition(
                item.id(),
                item.decision() == null ? slot : slot.next(),
                newVoters == null ? voters : newVoters,
                newVoters == null ? pendingVoterChange : item.unfinishedVoterChange());
    }
}
