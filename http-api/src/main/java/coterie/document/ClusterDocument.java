package coterie.document;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code /v1/cluster}: the members as one node sees them, and the ring change in progress.
 *
 * @param self the responding node
 * @param formerMembers the ids that cannot be used again
 * @param dropping the members that still have to delete partitions that they no longer replicate
 * @param behind null unless a member has yet to catch up with a change that continued without it
 */
public record ClusterDocument(
        String cluster,
        long epoch,
        int partitions,
        @Nullable String leader,
        List<Member> members,
        ChangeDocument.@Nullable InProgress change,
        List<String> dropping,
        List<Transfer> transfers,
        String self,
        List<String> formerMembers,
        @JsonInclude(Include.NON_NULL) @Nullable Behind behind) {

    /**
     * The members that a ring change has continued without, and that have not caught up.
     *
     * @param maxN strict reads with a larger N can fail, and no bucket's n can exceed it
     */
    public record Behind(List<String> members, int maxN) {}

    /**
     * A member as the responding node sees it.
     *
     * @param health null for an unreachable member
     * @param takeover null unless its data directory has taken the place of another
     */
    public record Member(
            String id,
            @Nullable String http,
            @Nullable String peer,
            @Nullable String zone,
            String region,
            @Nullable Integer weight,
            String state,
            boolean voter,
            boolean reachable,
            int partitions,
            @Nullable String health,
            @Nullable Takeover takeover) {}

    /**
     * The last time that a new data directory became a member.
     *
     * @param at in RFC 3339, by that member's clock
     * @param replaced the ids of its earlier directories, newest first
     */
    public record Takeover(String at, String directory, List<String> replaced) {}

    public record Transfer(int partition, String from, String to, long keysSent, long keysTotal) {}

    /** The members of each region. */
    public SortedMap<String, List<Member>> membersByRegion() {
        return members.stream()
                .collect(Collectors.groupingBy(Member::region, TreeMap::new, Collectors.toList()));
    }

    /** The member with this id, or null. */
    public @Nullable Member member(String id) {
        return members.stream().filter(member -> member.id().equals(id)).findAny().orElse(null);
    }
}
