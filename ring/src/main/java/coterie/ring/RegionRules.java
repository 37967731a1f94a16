package coterie.ring;

import coterie.ring.RingChangeResult.Reason;
import coterie.ring.RingChangeResult.Rejected;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Validates the effect on regions of a ring change that is otherwise valid. */
final class RegionRules {

    private RegionRules() {}

    /** Returns the rejection, or null if the change is valid. */
    static @Nullable Rejected check(Ring ring, RingChange change, int largestN) {
        for (RingChange part : change.parts()) {
            Rejected rejected = checkRegionIsKept(ring, part);
            if (rejected != null) {
                return rejected;
            }
        }
        List<Member> newMembers = change.membersAfter(ring);
        SortedSet<String> regions = new TreeSet<>();
        ring.members().forEach(member -> regions.add(member.region()));
        if (change instanceof RingChange.Join(Member member)
                && regions.add(member.region())
                && regions.size() > Ring.MAX_REGIONS) {
            return conflict(
                    "%s cannot join the new region %s, because a cluster has at most %s regions"
                            .formatted(member.id(), member.region(), Ring.MAX_REGIONS));
        }
        for (String region : regions.size() > 1 ? regions : List.<String>of()) {
            long before = countOwners(ring.members(), region);
            long after = countOwners(newMembers, region);
            boolean isTooSmall = after > 0 && after < largestN;
            if (isTooSmall && before == 0) {
                return conflict(
                        tooFew(region, after, largestN)
                                + "join its members as standbys, and give them their weights in one"
                                + " change");
            }
            if (isTooSmall && after < before && !RingChangeRules.isForced(change.parts())) {
                return conflict(
                        tooFew(region, after, largestN)
                                + RingChangeRules.forceAdvice(change.parts()));
            }
        }
        return null;
    }

    private static @Nullable Rejected checkRegionIsKept(Ring ring, RingChange change) {
        Member changed = change.newMember();
        if (changed == null) {
            return null;
        }
        for (Member old : ring.members()) {
            boolean isAffected =
                    old.id().equals(changed.id()) || change.departingMembers().contains(old.id());
            if (isAffected && !old.region().equals(changed.region())) {
                return new Rejected(
                        Reason.INVALID,
                        old.id().equals(changed.id())
                                ? "%s cannot move from the region %s to %s"
                                        .formatted(old.id(), old.region(), changed.region())
                                : "%s of the region %s cannot replace %s of the region %s"
                                        .formatted(
                                                changed.id(),
                                                changed.region(),
                                                old.id(),
                                                old.region()));
            }
        }
        return null;
    }

    private static long countOwners(List<Member> members, String region) {
        return members.stream()
                .filter(member -> member.canOwnPartitions() && member.region().equals(region))
                .count();
    }

    private static String tooFew(String region, long members, int largestN) {
        return "the region %s would have %s members, fewer than a bucket's n of %s; "
                .formatted(region, members, largestN);
    }

    private static Rejected conflict(String detail) {
        return new Rejected(Reason.CONFLICT, detail);
    }
}
