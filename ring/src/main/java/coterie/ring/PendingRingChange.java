package coterie.ring;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A ring change in progress.
 *
 * @param change the requested change
 * @param step the current step
 * @param isCancelled whether the change is being rolled back
 * @param targetRing the target ring
 */
public record PendingRingChange(
        RingChange change, Step step, boolean isCancelled, Ring targetRing) {

    /**
     * The steps of a change, each with its own epoch. After the last step, only the new ring
     * remains. The ordinals are stored on disk, so only append constants.
     */
    public enum Step {
        /**
         * Reads use the old ring and writes use both rings, while the new replicas copy the
         * existing data.
         */
        BEGIN,
        /** Reads use the new ring, and writes use both rings. */
        SWITCH
    }

    /**
     * A requested ring change that waits until its members are running. It routes no request, so
     * they can fail freely.
     *
     * @param addsSubject whether its subject has entered the cluster with this change. That node is
     *     a standby while the change waits, and cancelling the change removes it
     * @param targetRing the ring that the change would produce
     */
    public record PostponedChange(RingChange change, boolean addsSubject, Ring targetRing) {

        /** The first step of the change. */
        public PendingRingChange begun() {
            return new PendingRingChange(change, Step.BEGIN, false, targetRing);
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

    /** The departing members that the change does not wait for. */
    public List<NodeId> deadMembers() {
        return change.treatsDepartingAsDead() ? change.departingMembers() : List.of();
    }

    PendingRingChange withStep(Step newStep) {
        return new PendingRingChange(change, newStep, isCancelled, targetRing);
    }

    PendingRingChange rolledBackTo(Step newStep) {
        return new PendingRingChange(change, newStep, true, targetRing);
    }
}
