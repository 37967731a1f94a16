package coterie.ring;

import coterie.ring.PendingRingChange.PostponedChange;
import coterie.ring.RingChangeResult.Reason;
import coterie.ring.RingChangeResult.Rejected;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates a requested ring change against the current membership. */
final class RingChangeRules {

    /** The option that only sets a change's force flag. A removal's own force does more. */
    private static final String OPTION = "--allow-fewer-replicas (allowFewerReplicas=true)";

    private static final String FORCE_ADVICE = "use " + OPTION + " to proceed";

    /** A weight change has no such option, so the operator must use leave instead. */
    private static final String LEAVE_ADVICE = "use leave with " + OPTION + " to proceed";

    private final Membership membership;
    private final int largestN;

    private RingChangeRules(Membership membership, int largestN) {
        this.membership = membership;
        this.largestN = largestN;
    }

    /**
     * Returns the rejection, or null if the change is valid. The other checks follow the same
     * convention.
     */
    static @Nullable Rejected check(Membership membership, RingChange change, int largestN) {
        PendingRingChange inProgress = membership.pendingChange();
        if (inProgress != null) {
            return conflict(
                    "a ring change is in progress ("
                            + describe(inProgress.change())
                            + "); wait for it to finish, or cancel it");
        }
        // A change may wait for the very member that is to be removed.
        PostponedChange postponed = membership.postponedChange();
        if (postponed != null
                && !(change.treatsDepartingAsDead()
                        && (postponed.change() instanceof RingChange.Join
                                || postponed.isSupersededBy(change)))) {
            return conflict(
                    "a ring change is waiting ("
                            + describe(postponed.change())
                            + "); wait for it to finish, or cancel it");
        }
        RingChangeRules rules = new RingChangeRules(membership, largestN);
        Rejected rejected =
                switch (change) {
                    case RingChange.Join join -> rules.checkIdUnused(join.member().id());
                    case RingChange.Replace replace -> rules.checkReplacement(replace);
                    case RingChange.Leave _,
                            RingChange.Remove _,
                            RingChange.Reshape _,
                            RingChange.Several _ ->
                            rules.checkEnoughMembersRemain(change.parts());
                };
        return rejected != null ? rejected : RegionRules.check(membership.ring(), change, largestN);
    }

    private @Nullable Rejected checkIdUnused(NodeId id) {
        if (membership.ring().member(id).isPresent()) {
            return conflict(id + " is already a member; choose another id");
        }
        if (membership.formerMembers().contains(id)) {
            return conflict(id + " was a member before; ids cannot be reused");
        }
        return null;
    }

    /** Rejects changes that would leave too few members that can own partitions. */
    private @Nullable Rejected checkEnoughMembersRemain(List<RingChange> parts) {
        List<String> departingOwners = new ArrayList<>();
        for (RingChange part : parts) {
            Member member = membership.ring().member(part.subject()).orElse(null);
            if (member == null) {
                return unknownMember(part.subject());
            }
            if (member.canOwnPartitions()
                    && !(part instanceof RingChange.Reshape reshape
                            && reshape.member().canOwnPartitions())) {
                departingOwners.add(member.id().value());
            }
        }
        int remainingOwners = membership.ring().nonStandbyCount() - departingOwners.size();
        String names = String.join(", ", departingOwners);
        if (remainingOwners == 0) {
            return conflict(
                    names
                            + (departingOwners.size() == 1
                                    ? " is the last member"
                                    : " are the last members")
                            + " with partitions and cannot be removed");
        }
        if (!departingOwners.isEmpty() && remainingOwners < largestN && !isForced(parts)) {
            return conflict(
                    "without "
                            + names
                            + " there are "
                            + remainingOwners
                            + " members, fewer than a bucket's n of "
                            + largestN
                            + "; "
                            + forceAdvice(parts));
        }
        return null;
    }

    static boolean isForced(List<RingChange> parts) {
        return parts.stream()
                .allMatch(part ->
                        (part instanceof RingChange.Leave leave && leave.force())
                                || (part instanceof RingChange.Remove remove && remove.force()));
    }

    static String forceAdvice(List<RingChange> parts) {
        return parts.getFirst() instanceof RingChange.Reshape ? LEAVE_ADVICE : FORCE_ADVICE;
    }

    private @Nullable Rejected checkReplacement(RingChange.Replace replace) {
        NodeId replacementId = replace.by().id();
        if (membership.ring().member(replace.replaced()).isEmpty()) {
            return unknownMember(replace.replaced());
        }
        if (replacementId.equals(replace.replaced())) {
            return new Rejected(Reason.INVALID, replacementId + " cannot replace itself");
        }
        Member standby = membership.ring().member(replacementId).orElse(null);
        if (standby == null) {
            return checkIdUnused(replacementId);
        }
        return standby.canOwnPartitions()
                ? conflict(
                        replacementId
                                + " already has partitions; only a standby can replace a member")
                : null;
    }

    private static String describe(RingChange change) {
        return switch (change) {
            case RingChange.Join join -> join.subject() + " joins";
            case RingChange.Leave leave -> leave.subject() + " leaves";
            case RingChange.Remove remove -> remove.subject() + " is removed";
            case RingChange.Replace replace ->
                    replace.subject() + " replaces " + replace.replaced();
            case RingChange.Reshape reshape -> reshape.subject() + " gets another weight or zone";
            case RingChange.Several combined ->
                    String.join(
                            ", ",
                            combined.parts().stream().map(RingChangeRules::describe).toList());
        };
    }

    private static Rejected conflict(String detail) {
        return new Rejected(Reason.CONFLICT, detail);
    }

    private static Rejected unknownMember(NodeId id) {
        return new Rejected(Reason.UNKNOWN_MEMBER, id + " is not a member");
    }
}
