package coterie.simulator.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.Voters;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a Raft or ZAB log.
 *
 * @param voters the new voters, effective as soon as the item is appended; null if unchanged
 * @param entry the entry for the metadata log's next slot, or the voter change of which this item
 *     is a step; null for a no-op
 */
public record HistoryItem(ItemId id, @Nullable Voters voters, @Nullable Entry entry) {
    /** The change of voters that needs further steps after this one, or null. */
    Entry.@Nullable ChangeVoters unfinishedVoterChange() {
        return voters != null
                        && entry instanceof Entry.ChangeVoters change
                        && !change.after().equals(voters)
                ? change
                : null;
    }

    /** The entry that fills a slot of the metadata log once this item is committed, or null. */
    public @Nullable Entry decision() {
        return unfinishedVoterChange() == null ? entry : null;
    }
}
