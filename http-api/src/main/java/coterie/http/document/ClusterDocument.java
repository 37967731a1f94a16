package coterie.http.document;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code /v1/cluster}: the members as one node sees them, and the ring change in progress.
 *
 * @param dropping the members that still have to delete partitions that they no longer replicate
 */
public record ClusterDocument(
        String cluster,
        long epoch,
        int partitions,
        @Nullable String leader,
        List<Member> members,
        ChangeDocument.@Nullable InProgress change,
        List<String> dropping,
        List<Transfer> transfers) {

    public record Member(
            String id,
            @Nullable String http,
            @Nullable String peer,
            @Nullable String zone,
            @Nullable Integer weight,
            String state,
            boolean voter,
            boolean reachable,
            int partitions) {}

    public record Transfer(int partition, String from, String to, long keysSent, long keysTotal) {}

    /** The member with this id, or null. */
    public @Nullable Member member(String id) {
        return members.stream().filter(member -> member.id().equals(id)).findAny().orElse(null);
    }
}
