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
     * Applies a command that was chosen. A pure function of the state so far, the slot and the
     * command: nothing else may have a say, not even a clock. A command that makes no sense is
     * ignored by all alike.
     */
    void apply(LogSlot slot, Bytes command);

    /** All of the state. Equal states make equal bytes. */
    Bytes snapshot();

    /** Takes that state in place of its own. */
    void restore(Bytes snapshot);

    /** Who is to hear of decisions, according to the state; voters hear of them anyway. */
    Collection<NodeId> members();
}
