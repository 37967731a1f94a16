package coterie.consensus;

import coterie.ring.NodeId;
import java.util.Collection;

/**
 * The replicated state machine: every member applies the same commands in the same order to the
 * same state.
 *
 * <p>A command is applied as soon as it is known to be chosen, possibly before this node has
 * persisted it. This is safe because a majority of the voters has persisted it.
 */
public interface StateMachine {

    /**
     * Applies a chosen command. The result must depend only on the current state, the slot and the
     * command, and never on a clock. Every member must ignore an invalid command in the same way.
     */
    void apply(LogSlot slot, Bytes command);

    /** Serializes the entire state. Equal states must produce equal bytes. */
    Bytes snapshot();

    /** Replaces the current state with the snapshot. */
    void restore(Bytes snapshot);

    /**
     * Returns the nodes to notify of chosen entries. Voters are notified even if they are not
     * listed.
     */
    Collection<NodeId> members();
}
