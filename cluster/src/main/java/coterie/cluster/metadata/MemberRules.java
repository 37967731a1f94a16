package coterie.cluster.metadata;

import static coterie.cluster.metadata.CommandResult.accepted;

import coterie.cluster.bucket.BucketProperties;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.RingChangeResult.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** How commands change the ring, its leases, and the members' addresses, disks and directories. */
record MemberRules(ClusterMetadata state, Membership membership) {

    CommandResult changeRing(Command.ChangeRing command, boolean isPostponed) {
        RingChange change =
                switch (command) {
                    case Command.Begin begin -> begin.change();
                    case Command.SetMember set -> reshaping(List.of(set));
                    case Command.SetMembers set -> reshaping(set.each());
                };
        SortedMap<NodeId, MemberAddress> addresses = new TreeMap<>(state.addresses());
        if (command instanceof Command.Begin(_, MemberAddress address) && address != null) {
            addresses.putIfAbsent(change.subject(), address);
        }
        return adopt(
                isPostponed
                        ? membership.postpone(change, largestN())
                        : membership.propose(change, largestN()),
                addresses);
    }

    /** An unknown member gets placeholder attributes here, and the change is then rejected. */
    private RingChange reshaping(List<Command.SetMember> commands) {
        List<RingChange> parts = new ArrayList<>();
        for (Command.SetMember command : commands) {
            Member current =
                    membership.ring().member(command.member()).orElse(Member.of(command.member()));
            parts.add(new RingChange.Reshape(command.appliedTo(current)));
        }
        return RingChange.of(parts);
    }

    /** Includes the default N, because a bucket without configured properties may be in use. */
    private int largestN() {
        return state.buckets().values().stream()
                .mapToInt(BucketProperties::n)
                .reduce(BucketProperties.DEFAULT.n(), Math::max);
    }

    ClusterMetadata advance() {
        PendingRingChange pending = membership.pendingChange();
        if (pending == null) {
            return membership.hasChange() ? state.adopt(membership.resume(largestN())) : state;
        }
        boolean isSwitch = pending.step() == PendingRingChange.Step.BEGIN && !pending.isCancelled();
        RangeLosses losses = state.losses();
        return state.with(isSwitch ? losses.afterGivingUp(pending.deadMembers(), state) : losses)
                .adopt(membership.advance());
    }

    CommandResult adopt(RingChangeResult result) {
        return adopt(result, state.addresses());
    }

    private CommandResult adopt(RingChangeResult result, SortedMap<NodeId, MemberAddress> all) {
        return switch (result) {
            case RingChangeResult.Accepted(Membership next) ->
                    accepted(state.changed(copy -> copy.addresses = all).adopt(next));
            case RingChangeResult.Rejected rejected -> new CommandResult(state, rejected);
        };
    }

    CommandResult changeAddress(Command.Relocate relocate) {
        SortedMap<NodeId, MemberAddress> all = new TreeMap<>(state.addresses());
        return all.put(relocate.member(), relocate.address()) == null
                ? state.rejected(Reason.UNKNOWN_MEMBER, relocate.member() + " is not a member")
                : accepted(state.changed(copy -> copy.addresses = all).adopt(membership));
    }

    /** A new disk starts an epoch, in which a ring change in progress restarts its current step. */
    CommandResult set(Command.SetDisk command) {
        NodeId member = command.member();
        if (!membership.states().containsKey(member)) {
            return state.rejected(Reason.UNKNOWN_MEMBER, member + " is not a member");
        }
        RegisteredDisk before = state.strong().disks().get(member);
        if (before != null && before.id() == command.disk()) {
            return accepted(state);
        }
        Epoch replacedAt = before == null ? null : membership.epoch().next();
        RegisteredDisk disk = new RegisteredDisk(command.disk(), replacedAt);
        ClusterMetadata registered = state.with(state.strong().withDisk(member, disk));
        return accepted(before == null ? registered : registered.inNextEpoch());
    }

    ClusterMetadata set(Command.SetDirectory command) {
        return membership.states().containsKey(command.member())
                ? state.changed(copy -> copy.directories = copy.directories.apply(command))
                : state;
    }

    /** A new length starts an epoch, so that the leader can tell which members have adopted it. */
    ClusterMetadata set(Command.SetLease command) {
        long nanos = command.nanos();
        long waitNanos = Math.max(nanos, state.lease().leaderWaitNanos());
        return nanos == state.lease().durationNanos()
                ? state.with(new LeaseMetadata(nanos, nanos))
                : state.with(new LeaseMetadata(nanos, waitNanos)).inNextEpoch();
    }
}
