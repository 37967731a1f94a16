package coterie.replication.agreed;

import coterie.replication.api.BucketProperties;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the log on which the cluster agrees. What it comes to depends on what stands before.
 */
public sealed interface Command {

    /**
     * Begins a change of the ring.
     *
     * @param address of the node that the change makes a member, or null where it makes none
     */
    record Begin(RingChange change, @Nullable Address address) implements Command {}

    /**
     * Begins the change that gives a member another weight, another zone, or both. What is not
     * named stays as it is when the command is applied: whoever asked may have been behind.
     *
     * @param weight or null to keep the member's
     * @param zone or null to keep the member's
     */
    record SetMember(NodeId member, @Nullable Integer weight, @Nullable String zone)
            implements Command {

        /**
         * @throws IllegalArgumentException naming the offender and the rule, where no member may
         *     have this weight or zone
         */
        public SetMember {
            patched(Member.of(member), weight, zone);
        }

        /** The member as it is wanted. */
        Member appliedTo(Member was) {
            return patched(was, weight, zone);
        }

        private static Member patched(Member was, @Nullable Integer weight, @Nullable String zone) {
            return new Member(
                    was.id(),
                    zone == null ? was.zone() : zone,
                    weight == null ? was.weight() : weight);
        }
    }

    /** The same for two or more different members, in one change. */
    record SetMembers(List<SetMember> each) implements Command {

        /**
         * @throws IllegalArgumentException unless there are two or more different members
         */
        public SetMembers {
            each = List.copyOf(each);
            if (each.size() < 2
                    || each.stream().map(SetMember::member).distinct().count() < each.size()) {
                throw new IllegalArgumentException("two or more different members must be named");
            }
        }
    }

    /**
     * Sets the length of ring leases. The same length again says that no longer lease remains.
     *
     * @param at the epoch for which the leader decided this; in any other the command does nothing
     */
    record SetLease(long nanos, Epoch at) implements Command {

        /**
         * @throws IllegalArgumentException if no lease can have this length
         */
        public SetLease {
            var _ = new AgreedLease(nanos, nanos);
        }
    }

    /**
     * Takes the next step of the change under way.
     *
     * @param from the epoch that is to end; if it has ended, the command does nothing
     */
    record Advance(Epoch from) implements Command {}

    /** Undoes the change under way. */
    record Cancel() implements Command {}

    /**
     * Sets all properties of a bucket.
     *
     * @param forgets whether each earlier n is of no account from now on
     */
    record SetBucket(String bucket, BucketProperties properties, boolean forgets)
            implements Command {

        /** One that forgets nothing. */
        public SetBucket(String bucket, BucketProperties properties) {
            this(bucket, properties, false);
        }
    }

    /**
     * A member has dropped what it had to drop.
     *
     * @param since the epoch since which it had to
     */
    record Dropped(NodeId member, Epoch since) implements Command {}

    /** A member is found elsewhere. */
    record Relocate(NodeId member, Address address) implements Command {}

    /**
     * The log has begun a new generation.
     *
     * @param epoch from which the ring goes on: far above any to which those who were given up may
     *     have come without the others
     */
    record GoOn(Epoch epoch) implements Command {}

    /**
     * Gives the cluster an id of its own, if it has none. Programs of the first version pass it
     * over, so it is proposed only where no member runs one.
     */
    record Identify(ClusterId id) implements Command {}

    /**
     * A member has this disk. If it had another one before, a new epoch begins: the member has
     * forgotten what it promised, and a new epoch voids the promises of all earlier ones.
     *
     * @param disk its id
     */
    record SetDisk(NodeId member, long disk) implements Command {}

    /**
     * Says how many primaries strong keys have, unless that is agreed on. Programs without strong
     * keys pass it over, so it is proposed only where no member runs one.
     */
    record SetStrongCopies(int copies) implements Command {}

    /**
     * Lets strong keys that have lost too many replicas go on from what is left, in a new epoch.
     *
     * @param at the epoch in which the operator saw the loss
     */
    record AcceptLoss(Epoch at) implements Command {}

    /** Lets somebody in. From the first one on, nobody else is. */
    record AddCredential(Credential credential) implements Command {}

    /** Lets somebody in no more. */
    record RevokeCredential(String name) implements Command {}
}
