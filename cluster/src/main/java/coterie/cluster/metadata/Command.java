package coterie.cluster.metadata;

import coterie.cluster.bucket.BucketProperties;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An entry of the metadata log. Its effect depends on the entries before it. */
public sealed interface Command {

    /** A command that asks for a ring change. */
    sealed interface ChangeRing extends Command {}

    /**
     * Begins a ring change.
     *
     * @param address the address of the node that the change adds, or null if it adds none
     */
    record Begin(RingChange change, @Nullable MemberAddress address) implements ChangeRing {}

    /**
     * Accepts a ring change, but lets the leader decide when it begins. A node that it adds is a
     * standby until then. It requires {@link ClusterVersion#V0_11}.
     */
    record Postpone(ChangeRing change) implements Command {}

    /**
     * Returns to the old ring, and postpones the change in progress. It requires {@link
     * ClusterVersion#V0_11}.
     *
     * @param from the epoch that is to end; if it has ended, the command does nothing
     */
    record StepBack(Epoch from) implements Command {}

    /**
     * Begins a ring change that sets a member's weight, zone or both. An omitted attribute keeps
     * the value that it has when the command is applied, because the proposer's view may be stale.
     *
     * @param weight the new weight, or null to keep it
     * @param zone the new zone, or null to keep it
     */
    record SetMember(NodeId member, @Nullable Integer weight, @Nullable String zone)
            implements ChangeRing {

        /**
         * @throws IllegalArgumentException if the weight or zone is invalid
         */
        public SetMember {
            withOverrides(Member.of(member), weight, zone);
        }

        /** Returns the member with this command's weight and zone. */
        Member appliedTo(Member current) {
            return withOverrides(current, weight, zone);
        }

        private static Member withOverrides(
                Member current, @Nullable Integer weight, @Nullable String zone) {
            return new Member(
                    current.id(),
                    zone == null ? current.zone() : zone,
                    weight == null ? current.weight() : weight,
                    current.region());
        }
    }

    /**
     * Like {@link SetMember}, for two or more different members in one ring change.
     *
     * @param each one update for each member
     */
    record SetMembers(List<SetMember> each) implements ChangeRing {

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
     * Sets the length of ring leases. Repeating the same length declares that all longer leases
     * have expired.
     *
     * @param at the epoch for which the leader decided this; in any other the command does nothing
     */
    record SetLease(long nanos, Epoch at) implements Command {

        /**
         * @throws IllegalArgumentException if the length is below the minimum
         */
        public SetLease {
            var _ = new LeaseMetadata(nanos, nanos);
        }
    }

    /**
     * Raises the cluster's version, after which no node can be rolled back.
     *
     * @param at the epoch whose members all support the version; in any other the command does
     *     nothing
     */
    record Upgrade(ClusterVersion version, Epoch at) implements Command {}

    /**
     * Completes the migration of a cluster from before version 0.10, and makes buckets strict.
     *
     * @param at the epoch whose members were found to have no write of a sloppy quorum left to
     *     deliver; in any other the command does nothing
     */
    record HintsDrained(Epoch at) implements Command {}

    /**
     * Takes the next step of the ring change in progress, or else begins the postponed one.
     *
     * @param from the epoch that is to end; if it has ended, the command does nothing
     */
    record Advance(Epoch from) implements Command {}

    /** Cancels the ring change in progress, or else the postponed one. */
    record Cancel() implements Command {}

    /** A command about {@link MissedChanges}. */
    sealed interface OnMissedChanges extends Command {}

    /**
     * Lets a ring change continue without members that store none of its moved keys.
     *
     * @param change if another one is in progress, the command does nothing
     */
    record ContinueWithout(RingChange change, Set<NodeId> members) implements OnMissedChanges {}

    /**
     * Reports that a member which has missed a change has compared the partitions with all their
     * replicas.
     *
     * @param at the epoch of the comparisons; in another one, the command does nothing
     */
    record CaughtUp(NodeId member, Set<PartitionId> partitions, Epoch at)
            implements OnMissedChanges {}

    /** A command that changes one bucket. */
    sealed interface OnBucket extends Command {
        String bucket();
    }

    /**
     * Sets all properties of a bucket.
     *
     * @param forgets whether the bucket's earlier values of n are ignored from now on
     * @param atMillis the cluster time of the request, or 0. With it, a feed whose retention is
     *     raised keeps its cursors. It requires {@link ClusterVersion#V0_4}
     */
    record SetBucket(String bucket, BucketProperties properties, boolean forgets, long atMillis)
            implements OnBucket {

        /** Creates a command without a request time. */
        public SetBucket(String bucket, BucketProperties properties, boolean forgets) {
            this(bucket, properties, forgets, 0);
        }

        /** Creates a command that keeps the bucket's earlier values of n. */
        public SetBucket(String bucket, BucketProperties properties) {
            this(bucket, properties, false);
        }
    }

    /**
     * Removes a bucket's properties. If that changes n or raises w, it keeps an entry with the
     * defaults until the change ends.
     *
     * @param forgets whether the earlier values of n are removed too
     */
    record RemoveBucket(String bucket, boolean forgets) implements OnBucket {}

    /**
     * Sets the named properties. The others keep the values that they have when the command is
     * applied, so concurrent patches all take effect.
     */
    record PatchBucket(Set<BucketProperties.Name> names, SetBucket values) implements OnBucket {
        @Override
        public String bucket() {
            return values.bucket();
        }
    }

    /**
     * Begins a proof that a bucket's change of n or w may end: either the bucket is empty, or its
     * replicas have been compared.
     *
     * @param id random, and not 0
     */
    record BeginQuorumCheck(String bucket, long id) implements OnBucket {}

    /**
     * Ends a bucket's change of n or w. It does nothing if those or the ring have changed since the
     * proof began, because the proof may then have missed keys.
     */
    record EndQuorumChange(String bucket, long checkId, Epoch at) implements OnBucket {}

    /**
     * Records that a member has dropped the data that it no longer replicates after a ring change.
     *
     * @param since the epoch in which the drop became due
     */
    record Dropped(NodeId member, Epoch since) implements Command {}

    /** Changes a member's address. */
    record Relocate(NodeId member, MemberAddress address) implements Command {}

    /**
     * Records that the log has begun a new generation.
     *
     * @param epoch the epoch at which the ring continues, far above any that the removed members
     *     can have reached on their own
     */
    record NewGeneration(Epoch epoch) implements Command {}

    /**
     * Sets the cluster's unique id, if it has none. The first release ignores this command, so it
     * is proposed only if no member runs that release.
     */
    record Identify(ClusterId id) implements Command {}

    /**
     * Registers a member's disk. If it replaces another disk, a new epoch begins: the member has
     * lost its Paxos promises, and a new epoch voids all earlier promises.
     *
     * @param disk the disk's id
     */
    record SetDisk(NodeId member, long disk) implements Command {}

    /**
     * Makes a data directory the member.
     *
     * @param replaces the registered directory, or 0. If another one is registered, the command
     *     does nothing, so that a delayed proposal cannot displace its successor
     */
    record SetDirectory(NodeId member, long directory, long replaces, long atMillis)
            implements Command {}

    /**
     * Begins a new epoch and changes nothing else, which voids the promises that a member has lost
     * in some partitions.
     */
    record BeginEpoch() implements Command {}

    /** Sets the number of primaries of strong keys, unless it is already set. */
    record SetStrongCopies(int copies) implements Command {}

    /**
     * Lets strong keys that have lost too many replicas continue from the remaining ones, in a new
     * epoch.
     *
     * @param at the epoch in which the operator saw the loss
     */
    record AcceptLoss(Epoch at) implements Command {}

    /** A command about {@link RangeLosses}. */
    sealed interface OnRanges extends Command {}

    /**
     * Reports that a member has lost records whose keys it does not know. It begins an epoch, which
     * voids all comparisons and transfers.
     */
    record Damaged(NodeId member, Set<PartitionId> partitions, SingleCopies singleCopies)
            implements OnRanges {

        /** Whether the shard had records with N = 1. The ordinals are stored: append only. */
        public enum SingleCopies {
            NONE,
            UNKNOWN,
            SOME
        }
    }

    /**
     * Reports that a damaged member has compared the partitions with all their replicas.
     *
     * @param at the epoch of the comparisons; in another one, the command does nothing
     */
    record Compared(NodeId member, Set<PartitionId> partitions, Epoch at) implements OnRanges {}

    /**
     * Reports a range that was lost before version 0.8, and begins an epoch.
     *
     * @param exemptBuckets the hashes of the buckets that it does not affect, whatever their n
     */
    record Lost(Set<PartitionId> partitions, int n, Set<Long> exemptBuckets) implements OnRanges {}

    /**
     * Gives up lost ranges. It begins an epoch, so that no later request meets them.
     *
     * @param at the epoch in which the operator saw the loss
     * @param bucket the only bucket to give them up for, or null
     */
    record AcceptLostRanges(Epoch at, @Nullable String bucket) implements OnRanges {}

    /** Makes all locks issue fencing tokens above the floor. */
    record RaiseFencingFloor(long floor) implements Command {}

    /** Adds a credential. The first one turns on access control. */
    record AddCredential(Credential credential) implements Command {}

    /** Revokes a credential. */
    record RevokeCredential(String name) implements Command {}
}
