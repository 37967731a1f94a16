package coterie.ring;

import coterie.ring.RingChangeResult.Reason;
import coterie.ring.RingChangeResult.Rejected;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates a requested ring change against the current membership. */
final class RingChangeRules {

    private static final String FORCE = "use force to proceed";

    /** A change of weight knows no force. */
    private static final String LEAVE = "use leave with force to proceed";

    private final Membership membership;
    private final int largestN;

    private RingChangeRules(Membership membership, int largestN) {
        this.membership = membership;
        this.largestN = largestN;
    }

    /** Why the change can't be made, or null if it can. */
    static @Nullable Rejected check(Membership membership, RingChange change, int largestN) {
        PendingRingChange inProgress = membership.undertaking();
        if (inProgress != null) {
            return conflict(
                    "a ring change is in progress ("
                            + words(inProgress.change())
                            + "); wait for it to finish, or cancel it");
        }
        RingChangeRules rules = new RingChangeRules(membership, largestN);
        return switch (change) {
            case RingChange.Join join -> rules.isNew(join.member().id());
            case RingChange.Replace replace -> rules.mayReplace(replace);
            case RingChange.Leave _,
                    RingChange.Remove _,
                    RingChange.Reshape _,
                    RingChange.Several _ ->
                    rules.leavesEnough(change.parts());
        };
    }

    private @Nullable Rejected isNew(NodeId id) {
        if (membership.ring().member(id).isPresent()) {
            return conflict(id + " is already a member; choose another id");
        }
        if (membership.former().contains(id)) {
            return conflict(id + " was a member before; ids cannot be reused");
        }
        return null;
    }

    /** Whether enough members keep partitions after these leave, are removed or are reshaped. */
    private @Nullable Rejected leavesEnough(List<RingChange> parts) {
        List<String> going = new ArrayList<>();
        boolean force = true;
        for (RingChange part : parts) {
            Member member = membership.ring().member(part.subject()).orElse(null);
            if (member == null) {
                return unknown(part.subject());
            }
            if (member.claims()
                    && !(part instanceof RingChange.Reshape reshape && reshape.member().claims())) {
                going.add(member.id().value());
            }
            force &=
                    (part instanceof RingChange.Leave leave && leave.force())
                            || (part instanceof RingChange.Remove remove && remove.force());
        }
        int left = membership.ring().claimingMembers() - going.size();
        String names = String.join(", ", going);
        if (left == 0) {
            return conflict(
                    names
                            + (going.size() == 1 ? " is the last member" : " are the last members")
                            + " with partitions and cannot be removed");
        }
        if (!going.isEmpty() && left < largestN && !force) {
            return conflict(
                    "without "
                            + names
                            + " there are "
                            + left
                            + " members, fewer than a bucket's n of "
                            + largestN
                            + "; "
                            + (parts.getFirst() instanceof RingChange.Reshape ? LEAVE : FORCE));
        }
        return null;
    }

    private @Nullable Rejected mayReplace(RingChange.Replace replace) {
        NodeId by = replace.by().id();
        if (membership.ring().member(replace.replaced()).isEmpty()) {
            return unknown(replace.replaced());
        }
        if (by.equals(replace.replaced())) {
            return new Rejected(Reason.INVALID, by + " cannot replace itself");
        }
        Member standby = membership.ring().member(by).orElse(null);
        if (standby == null) {
            return isNew(by);
        }
        return standby.claims()
                ? conflict(by + " already has partitions; only a standby can replace a member")
                : null;
    }

    private static String words(RingChange change) {
        return switch (change) {
            case RingChange.Join join -> join.subject() + " joins";
            case RingChange.Leave leave -> leave.subject() + " leaves";
            case RingChange.Remove remove -> remove.subject() + " is removed";
            case RingChange.Replace replace ->
                    replace.subject() + " replaces " + replace.replaced();
            case RingChange.Reshape reshape -> reshape.subject() + " gets another weight or zone";
            case RingChange.Several several ->
                    String.join(
                            ", ", several.parts().stream().map(RingChangeRules::words).toList());
        };
    }

    private static Rejected conflict(String detail) {
        return new Rejected(Reason.CONFLICT, detail);
    }

    private static Rejected unknown(NodeId id) {
        return new Rejected(Reason.UNKNOWN_MEMBER, id + " is not a member");
    }
}
