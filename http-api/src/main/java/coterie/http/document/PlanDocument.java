package coterie.http.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to a ring change or its dry run: what the change moves.
 *
 * @param change null in a cancellation if the node had not yet learned of the cancelled change
 * @param cost null in a cancellation
 */
public record PlanDocument(
        long epoch,
        @Nullable ChangeDocument change,
        String step,
        boolean cancelled,
        @JsonUnwrapped @Nullable Cost cost,
        List<Move> moves) {

    public record Cost(
            int n,
            int partitionsMoved,
            int partitionsMovedAtLeast,
            int copies,
            @Nullable Long estimatedBytes) {}

    public record Move(int partition, String from, String to) {}

    /** The change, or a placeholder with an empty kind and member if the change is unknown. */
    public ChangeDocument changeOrEmpty() {
        return change == null ? ChangeDocument.ofDeparture("", "", false) : change;
    }
}
