package coterie.cluster.metadata;

import coterie.ring.RingChangeResult;
import org.jspecify.annotations.Nullable;

/**
 * The result of applying a command, which is the same on every node.
 *
 * @param state the metadata after the command
 * @param rejection why the command changed nothing, or null if it was accepted
 */
public record CommandResult(ClusterMetadata state, RingChangeResult.@Nullable Rejected rejection) {

    static CommandResult accepted(ClusterMetadata state) {
        return new CommandResult(state, null);
    }
}
