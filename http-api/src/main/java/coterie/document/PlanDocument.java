package coterie.document;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to a ring change or its dry run: what the change moves.
 *
 * @param change null in a cancellation if the node had not yet learned of the cancelled change
 * @param cost null in a cancellation
 * @param loss null if every key keeps a replica
 */
public record PlanDocument(
        long epoch,
        @Nullable ChangeDocument change,
        String step,
        boolean cancelled,
        @JsonUnwrapped @Nullable Cost cost,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Loss loss,
        List<Move> moves) {

    public record Cost(
            int n,
            int partitionsMoved,
            int partitionsMovedAtLeast,
            int copies,
            @Nullable Long estimatedBytes) {}

    /**
     * The keys of which only abandoned members have a replica.
     *
     * @param maxN the largest N of such a key, which a request may also have chosen in any bucket
     * @param buckets the buckets with properties whose own n is affected
     * @param defaultBuckets whether the buckets without properties are affected too
     */
    public record Loss(int maxN, List<String> buckets, boolean defaultBuckets) {}

    public record Move(int partition, String from, String to) {}

    /** The change, or a placeholder with an empty kind and member if the change is unknown. */
    public ChangeDocument changeOrEmpty() {
        return change == null ? ChangeDocument.ofDeparture("", "", false) : change;
    }
}
