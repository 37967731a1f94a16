package coterie.ring;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A requested ring change that waits until its members are running. It routes no request, so they
 * can fail freely.
 *
 * @param addsSubject whether its subject has entered the cluster with this change. That node is a
 *     standby while the change waits, and cancelling the change removes it
 * @param targetRing the ring that the change would produce
 */
public record PostponedChange(RingChange change, boolean addsSubject, Ring targetRing) {

    /** The first step of the change. */
    public PendingRingChange begun() {
        return new PendingRingChange(change, PendingRingChange.Step.BEGIN, false, targetRing);
    }

    public @Nullable NodeId newcomer() {
        return addsSubject ? change.subject() : null;
    }

    /** Whether the other change decides the fate of a member that this one is about. */
    boolean isSupersededBy(RingChange other) {
        return !Collections.disjoint(namedMembers(change), namedMembers(other));
    }

    private static List<NodeId> namedMembers(RingChange change) {
        return Stream.concat(
                        change.parts().stream().map(RingChange::subject),
                        change.departingMembers().stream())
                .toList();
    }

    /** Adds the newcomer as a standby. No partition moves. */
    Ring withNewcomer(Ring ring) {
        return addsSubject
                ? ring.withStandby(targetRing.member(change.subject()).orElseThrow())
                : ring;
    }

    Ring withoutNewcomer(Ring ring) {
        return addsSubject ? ring.withoutStandby(change.subject()) : ring;
    }
}
