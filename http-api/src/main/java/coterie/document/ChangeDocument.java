package coterie.document;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A requested ring change. It has only the fields that its kind uses.
 *
 * @param by the standby that replaces the member
 * @param dead whether the replaced member is treated as dead, and so hands over no data
 * @param parts one change for each member, if the request names several members
 */
@JsonInclude(Include.NON_NULL)
public record ChangeDocument(
        String kind,
        String member,
        @Nullable Integer weight,
        @Nullable String zone,
        @Nullable Boolean force,
        @Nullable String by,
        @Nullable Boolean dead,
        @JsonInclude(Include.NON_EMPTY) List<ChangeDocument> parts) {

    /** The step of a postponed change, including one from which the leader is stepping back. */
    public static final String WAITING = "waiting";

    /** A change with its current step. Its progress is null until the leader has reported. */
    public record InProgress(
            @JsonUnwrapped ChangeDocument change,
            String step,
            boolean cancelled,
            @Nullable Progress progress,
            List<Blocker> waitsFor) {}

    public record Progress(
            int copiesTotal,
            int copiesLeft,
            int handoversLeft,
            @Nullable Long keys,
            @Nullable Long bytes,
            @Nullable Long secondsLeft) {}

    /**
     * A member that blocks the current step, because it is unreachable or its disk does not work.
     *
     * @param to what the member is needed for: copy, compare or hand-over
     * @param silentSeconds how long the member has been unreachable
     * @param health disk-hung or disk-failed, or null if the member is unreachable
     * @param optional whether an operator may let the change continue without it
     */
    public record Blocker(
            String member,
            String to,
            long silentSeconds,
            @JsonInclude(Include.NON_NULL) @Nullable String health,
            @JsonInclude(Include.NON_DEFAULT) boolean optional) {}

    public static ChangeDocument of(RingChange change) {
        return switch (change) {
            case RingChange.Join(Member member) -> ofPlacement("join", member);
            case RingChange.Reshape(Member member) -> ofPlacement("set", member);
            case RingChange.Leave(NodeId id, boolean force) ->
                    ofDeparture("leave", id.value(), force);
            case RingChange.Remove(NodeId id, boolean force) ->
                    ofDeparture("remove", id.value(), force);
            case RingChange.Replace(NodeId id, Member by, boolean dead) ->
                    ofReplacement(id.value(), by.id().value(), dead);
            case RingChange.Several(List<RingChange> parts) ->
                    of(parts.getFirst()).withParts(parts.stream().map(ChangeDocument::of).toList());
        };
    }

    private static ChangeDocument ofPlacement(String kind, Member member) {
        String id = member.id().value();
        return new ChangeDocument(
                kind, id, member.weight(), member.zone(), null, null, null, List.of());
    }

    static ChangeDocument ofDeparture(String kind, String member, boolean force) {
        return new ChangeDocument(kind, member, null, null, force, null, null, List.of());
    }

    private static ChangeDocument ofReplacement(String member, String by, boolean dead) {
        return new ChangeDocument("replace", member, null, null, null, by, dead, List.of());
    }

    private ChangeDocument withParts(List<ChangeDocument> memberChanges) {
        String members =
                String.join(",", memberChanges.stream().map(ChangeDocument::member).toList());
        return new ChangeDocument(kind, members, weight, zone, force, by, dead, memberChanges);
    }

    /** What the change does to each member that it names. */
    public List<ChangeDocument> byMember() {
        return parts.isEmpty() ? List.of(this) : parts;
    }
}
