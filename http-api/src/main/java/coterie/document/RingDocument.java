package coterie.document;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code /v1/cluster/ring}: the primaries of each partition. During a ring change, {@code
 * writesAlso} lists a second set of primaries that also receives writes.
 */
public record RingDocument(
        long epoch, int n, ChangeDocument.@Nullable InProgress change, List<Partition> partitions) {

    public record Partition(
            int id,
            List<String> preferenceList,
            @JsonInclude(Include.NON_EMPTY) List<String> writesAlso) {}

    /** {@code /v1/cluster/preference-list}: the replicas of one key. */
    public record Replicas(
            long epoch, int partition, List<String> primaries, List<String> fallbacks) {}
}
