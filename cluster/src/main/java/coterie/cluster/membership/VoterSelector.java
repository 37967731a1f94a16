package coterie.cluster.membership;

import coterie.consensus.Voters;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.PostponedChange;
import coterie.ring.PendingRingChange.Step;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the voters of the metadata log. It picks the configured number of members, or else the
 * largest odd number available, spread over regions and then over zones. A leaving voter is
 * replaced before the ring change ends. A voter that has long been unreachable is replaced if a
 * healthy member is available, unless that would move the majority to another region.
 *
 * <p>The log must outlast the loss of all standbys and one other voter. Further standbys therefore
 * vote only in place of failed members.
 */
public final class VoterSelector {

    /** How long a voter may be unreachable before it is replaced, if a replacement is available. */
    static final long MAX_UNREACHABLE_NANOS = 30_000_000_000L;

    /** This node's view of the members. */
    public interface MemberHealth {

        /**
         * Whether the member has been unreachable for longer than {@link #MAX_UNREACHABLE_NANOS}.
         */
        boolean isLongUnreachable(NodeId member);

        boolean isReachable(NodeId member);

        /** The member's incarnation, or {@link Voters#UNKNOWN_INCARNATION}. */
        long incarnationOf(NodeId member);
    }

    private final Membership membership;
    private final Voters currentVoters;
    private final MemberHealth health;
    private final List<String> regions;
    private final boolean mayHandOverSeats;

    private VoterSelector(
            Membership membership, Voters currentVoters, MemberHealth health, boolean isStepDue) {
        this.mayHandOverSeats = isStepDue || membership.newcomers().isEmpty();
        this.membership = membership;
        this.currentVoters = currentVoters;
        this.health = health;
        this.regions = membership.topology().readRing().regions();
    }

    /**
     * Returns a new voter set, or null if the current set is adequate or cannot be improved yet.
     *
     * @param maxVoters the configured number of voters, which is odd
     * @param isStepDue whether the next step of a ring change waits for nothing but the voters
     */
    public static @Nullable Voters selectIfChanged(
            Membership membership,
            Voters currentVoters,
            int maxVoters,
            MemberHealth health,
            boolean isStepDue) {
        if (currentVoters.isBootstrapping()) {
            return null;
        }
        Voters newVoters =
                new VoterSelector(membership, currentVoters, health, isStepDue).select(maxVoters);
        return newVoters == null || newVoters.equals(currentVoters) ? null : newVoters;
    }

    private @Nullable Voters select(int maxVoters) {
        List<NodeId> healthyVoters = new ArrayList<>();
        List<NodeId> failedVoters = new ArrayList<>();
        List<NodeId> candidates = new ArrayList<>();
        for (Map.Entry<NodeId, MemberState> entry : membership.states().entrySet()) {
            NodeId member = entry.getKey();
            if (!isEligible(member, entry.getValue())) {
                continue;
            }
            if (currentVoters.contains(member)) {
                boolean hasFailed =
                        entry.getValue() == MemberState.REMOVED || health.isLongUnreachable(member);
                (hasFailed ? failedVoters : healthyVoters).add(member);
            } else if (!health.isLongUnreachable(member)) {
                candidates.add(member);
            }
        }
        int size =
                size(
                        maxVoters,
                        Stream.of(healthyVoters, failedVoters, candidates)
                                .flatMap(List::stream)
                                .toList());
        candidates.removeIf(member ->
                !health.isReachable(member)
                        || health.incarnationOf(member) == Voters.UNKNOWN_INCARNATION);
        List<NodeId> chosen = new ArrayList<>();
        Predicate<NodeId> hasSeat =
                member ->
                        !isStandby(member)
                                || chosen.stream().filter(this::isStandby).count() < size / 2 - 1;
        Predicate<NodeId> keepsMajority = member -> !movesMajority(member, chosen, size);
        addAcrossZones(chosen, healthyVoters, size, hasSeat);
        addAcrossZones(chosen, candidates, size, hasSeat.and(keepsMajority));
        addAcrossZones(chosen, healthyVoters, size, _ -> true);
        addAcrossZones(chosen, candidates, size, keepsMajority);
        addAcrossZones(chosen, failedVoters, size, _ -> true);
        addAcrossZones(chosen, candidates, size, _ -> true);
        if (chosen.size() != size || size == 0) {
            return null;
        }
        candidates.removeIf(hasSeat.negate());
        if (new TreeSet<>(chosen).equals(new TreeSet<>(currentVoters.nodes()))
                && !moveVoterToEarlierSeat(chosen, candidates)) {
            moveVoterOutOfMajorityZone(chosen, candidates);
        }
        return voters(chosen);
    }

    /** Two members get a standby as a third voter, with which the log survives any one failure. */
    private int size(int maxVoters, List<NodeId> eligible) {
        long owners = eligible.stream().filter(member -> !isStandby(member)).count();
        int size = largestOdd(Math.min(maxVoters, eligible.size()));
        while (size > 1 && owners < (size == 3 ? 2 : size / 2 + 2)) {
            size -= 2;
        }
        return size;
    }

    private boolean isStandby(NodeId node) {
        return !membership.ownsPartitions(node);
    }

    /**
     * Seats go to the regions in the order of the global preference list. The side of a network
     * partition that has a majority of each key's primaries then also has a majority of the voters.
     *
     * @return the rank of the seat that the member takes if it joins these other voters
     */
    private long seatOf(NodeId member, List<NodeId> voters) {
        String region = region(member);
        long seatsTaken =
                voters.stream()
                        .filter(other -> !other.equals(member) && region(other).equals(region))
                        .count();
        int age = regions.indexOf(region);
        return age < 0 ? Integer.MAX_VALUE + seatsTaken : seatsTaken * regions.size() + age;
    }

    /**
     * Whether the candidate would add to a majority whose loss the cluster must survive: that of
     * the members outside the older of two regions, or of any one of more regions. A failed voter
     * rather keeps its seat, because only that majority could give it back.
     */
    private boolean movesMajority(NodeId candidate, List<NodeId> chosen, int size) {
        Predicate<NodeId> isLostTogether =
                regions.size() > 2
                        ? member -> region(member).equals(region(candidate))
                        : member -> !region(member).equals(regions.getFirst());
        long currentSeats = currentVoters.nodes().stream().filter(isLostTogether).count();
        return isLostTogether.test(candidate)
                && chosen.stream().filter(isLostTogether).count()
                        >= Math.max(size / 2, currentSeats);
    }

    /** Gives a region one of its seats back, for example after an outage. */
    private boolean moveVoterToEarlierSeat(List<NodeId> chosen, List<NodeId> candidates) {
        NodeId outgoing =
                Collections.max(
                        chosen,
                        bySeatAndZone(chosen).thenComparing(voter -> !health.isReachable(voter)));
        NodeId incoming = candidates.stream().min(bySeatAndZone(chosen)).orElse(null);
        if (incoming == null || seatOf(incoming, chosen) >= seatOf(outgoing, chosen)) {
            return false;
        }
        chosen.set(chosen.indexOf(outgoing), incoming);
        return true;
    }

    private Comparator<NodeId> bySeatAndZone(List<NodeId> chosen) {
        return Comparator.<NodeId>comparingLong(member -> seatOf(member, chosen))
                .thenComparingLong(member -> countInSameZone(chosen, member));
    }

    /**
     * The loss of a zone with a majority of the voters would stop the log. One voter is replaced at
     * a time, and only if the new voter's zone then has no more voters than the old voter's zone.
     */
    private void moveVoterOutOfMajorityZone(List<NodeId> chosen, List<NodeId> candidates) {
        NodeId outgoing =
                chosen.stream()
                        .filter(voter -> 2 * countInSameZone(chosen, voter) > chosen.size())
                        .min(Comparator.comparing(health::isReachable))
                        .orElse(null);
        NodeId incoming =
                candidates.stream()
                        .filter(member ->
                                outgoing != null && region(member).equals(region(outgoing)))
                        .min(Comparator.comparingLong(member -> countInSameZone(chosen, member)))
                        .orElse(null);
        if (outgoing != null
                && incoming != null
                && countInSameZone(chosen, incoming) + 1 < countInSameZone(chosen, outgoing)) {
            chosen.set(chosen.indexOf(outgoing), incoming);
        }
    }

    /**
     * Joining members replace departing members as voters only at the end of a ring change. Until
     * then the leader must be able to step back without them. Cancelling the change reverses the
     * replacement. A node whose change is postponed does not vote, because a cancellation removes
     * it at once.
     */
    private boolean isEligible(NodeId member, MemberState state) {
        PendingRingChange change = membership.pendingChange();
        PostponedChange postponed = membership.postponedChange();
        boolean isSwitching = change != null && change.step() == Step.SWITCH;
        boolean isVoter = currentVoters.contains(member);
        if (postponed != null && member.equals(postponed.newcomer())) {
            return false;
        }
        return switch (state) {
            case ACTIVE, STANDBY, JOINING ->
                    membership.ring().member(member).isPresent()
                            || (isSwitching && (mayHandOverSeats || isVoter));
            case LEAVING, REMOVED -> !isSwitching || (!mayHandOverSeats && isVoter);
        };
    }

    static int largestOdd(int limit) {
        return limit % 2 == 0 ? Math.max(0, limit - 1) : limit;
    }

    /**
     * Adds candidates until there are {@code size} voters. Prefers the earliest seat, then the zone
     * with the fewest voters, and breaks ties by node id.
     */
    private void addAcrossZones(
            List<NodeId> chosen, List<NodeId> candidates, int size, Predicate<NodeId> isAllowed) {
        SortedSet<NodeId> remaining = new TreeSet<>(candidates);
        remaining.removeAll(chosen);
        while (chosen.size() < size) {
            NodeId candidate =
                    remaining.stream().filter(isAllowed).min(bySeatAndZone(chosen)).orElse(null);
            if (candidate == null) {
                return;
            }
            remaining.remove(candidate);
            chosen.add(candidate);
        }
    }

    private long countInSameZone(List<NodeId> chosen, NodeId member) {
        return chosen.stream()
                .filter(other ->
                        zone(other).equals(zone(member)) && region(other).equals(region(member)))
                .count();
    }

    private String region(NodeId node) {
        return membership.regionOf(node);
    }

    private String zone(NodeId node) {
        Member member = membership.member(node);
        return member == null ? Member.DEFAULT_ZONE : member.zone();
    }

    private Voters voters(List<NodeId> nodes) {
        Voters voters = Voters.EMPTY;
        for (NodeId node : nodes) {
            long currentIncarnation = currentVoters.incarnationOf(node);
            boolean isNew = !currentVoters.contains(node);
            voters = voters.with(node, isNew ? health.incarnationOf(node) : currentIncarnation);
        }
        return voters;
    }
}
