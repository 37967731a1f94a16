package coterie.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.Slot;

/**
 * A leader tells a member that keeps no history of a decision, as ZooKeeper tells its observers.
 */
public record Inform(Generation generation, Slot slot, Entry entry) implements LogMessage {
    @Override
    public boolean asksForVote() {
        return false;
    }
}
