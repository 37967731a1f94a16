package coterie.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.Voters;
import org.jspecify.annotations.Nullable;

/**
 * What a leader appends to its history.
 *
 * @param voters who votes from the moment that it is appended; null where they stay
 * @param entry for the log's next slot, or the change to which the voters are a step; null in a
 *     no-op
 */
public record Item(Stamp stamp, @Nullable Voters voters, @Nullable Entry entry) {
    /** The change of voters that needs further steps after this one, or null. */
    Entry.@Nullable ChangeVoters unfinished() {
        return voters != null
                        && entry instanceof Entry.ChangeVoters change
                        && !change.after().equals(voters)
                ? change
                : null;
    }

    /** What fills a slot once this is committed, or null. */
    public @Nullable Entry decision() {
        return unfinished() == null ? entry : null;
    }
}
