package coterie.simulator.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;

/**
 * A leader's notification of a decision to a member that keeps no history, like ZooKeeper's INFORM
 * to its observers.
 */
public record Inform(Generation generation, LogSlot slot, Entry entry) implements LogMessage {
    @Override
    public boolean isVoteRequest() {
        return false;
    }
}
