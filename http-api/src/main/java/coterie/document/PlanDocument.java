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
 * @param risk null if no further bucket can lose a write
 */
public record PlanDocument(
        long epoch,
        @Nullable ChangeDocument change,
        String step,
        boolean cancelled,
        @JsonUnwrapped @Nullable Cost cost,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Loss loss,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Risk risk,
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

    /**
     * The keys that keep a replica, but whose acknowledged writes may be only on abandoned members.
     *
     * @param buckets the affected buckets with properties, except those of the {@link Loss}
     * @param defaultBuckets whether the same holds for the buckets without properties
     * @param strongKeys whether some strong keys lose the majority of their replicas
     */
    public record Risk(List<String> buckets, boolean defaultBuckets, boolean strongKeys) {}

    public record Move(int partition, String from, String to) {}

    /** The change, or a placeholder with an empty kind and member if the change is unknown. */
    public ChangeDocument changeOrEmpty() {
        return change == null ? ChangeDocument.ofDeparture("", "", false) : change;
    }
}
