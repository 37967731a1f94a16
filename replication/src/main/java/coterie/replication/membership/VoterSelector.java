package coterie.replication.membership;

import coterie.consensus.Voters;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Selects the voters of the metadata log. It picks the configured number of members, or else the
 * largest odd number available, spread over zones. A leaving voter is replaced before the ring
 * change ends. A voter that has long been unreachable is replaced if a healthy member is available.
 */
final class VoterSelector {

    /** How long a voter may be out of reach before another takes its place, if there is one. */
    static final long TIMEOUT_NANOS = 30_000_000_000L;

    /** This node's view of the members. */
    interface Outlook {

        /** Whether the member was out of reach for longer than {@link #TIMEOUT_NANOS}. */
        boolean isLost(NodeId member);

        /** Whether it is in reach now. */
        boolean isReachable(NodeId member);

        /** Its incarnation, or {@link Voters#UNKNOWN}. */
        long incarnationOf(NodeId member);
    }

    private final Membership membership;
    private final Voters present;
    private final Outlook outlook;

    private VoterSelector(Membership membership, Voters present, Outlook outlook) {
        this.membership = membership;
        this.present = present;
        this.outlook = outlook;
    }

    /**
     * The voters to be, or null where those that there are will do, or nothing better can be had
     * yet.
     *
     * @param most how many are wished for, an odd number
     */
    static @Nullable Voters better(
            Membership membership, Voters present, int most, Outlook outlook) {
        if (present.isBootstrapping()) {
            return null;
        }
        Voters after = new VoterSelector(membership, present, outlook).chosen(most);
        return after == null || after.equals(present) ? null : after;
    }

    private @Nullable Voters chosen(int most) {
        List<NodeId> staying = new ArrayList<>();
        List<NodeId> lost = new ArrayList<>();
        List<NodeId> others = new ArrayList<>();
        for (Map.Entry<NodeId, MemberState> entry : membership.states().entrySet()) {
            NodeId member = entry.getKey();
            if (!isToVote(member, entry.getValue())) {
                continue;
            }
            if (present.contains(member)) {
                boolean isGone = entry.getValue() == MemberState.REMOVED || outlook.isLost(member);
                (isGone ? lost : staying).add(member);
            } else if (!outlook.isLost(member)) {
                others.add(member);
            }
        }
        int size = largestOdd(Math.min(most, staying.size() + lost.size() + others.size()));
        others.removeIf(member ->
                !outlook.isReachable(member) || outlook.incarnationOf(member) == Voters.UNKNOWN);
        List<NodeId> chosen = new ArrayList<>();
        for (List<NodeId> next : List.of(staying, others, lost)) {
            addSpread(chosen, next, size);
        }
        if (chosen.size() != size || size == 0) {
            return null;
        }
        if (new TreeSet<>(chosen).equals(new TreeSet<>(present.nodes()))) {
            moveSeatOutOfMajorityZone(chosen, others);
        }
        return voters(chosen);
    }

    /**
     * The loss of a zone that holds a majority would stop the log. One seat moves at a time, and
     * only to a zone that then has no more seats than the one that gives it up.
     */
    private void moveSeatOutOfMajorityZone(List<NodeId> chosen, List<NodeId> candidates) {
        NodeId giver =
                chosen.stream()
                        .filter(voter -> 2 * ofItsZone(chosen, voter) > chosen.size())
                        .min(Comparator.comparing(outlook::isReachable))
                        .orElse(null);
        NodeId taker =
                candidates.stream()
                        .min(Comparator.comparingLong(member -> ofItsZone(chosen, member)))
                        .orElse(null);
        if (giver != null
                && taker != null
                && ofItsZone(chosen, taker) + 1 < ofItsZone(chosen, giver)) {
            chosen.set(chosen.indexOf(giver), taker);
        }
    }

    /**
     * Seats pass on in the second half of a change alone. Before it a joiner may yet be turned
     * away, and if who goes voted no more, the cluster would long have fewer voters than members to
     * spare. Where the change is undone, they pass back.
     */
    private boolean isToVote(NodeId member, MemberState state) {
        PendingRingChange change = membership.undertaking();
        boolean isSwitching = change != null && change.step() == Step.SWITCH;
        return switch (state) {
            case ACTIVE, STANDBY, JOINING ->
                    isSwitching || membership.ring().member(member).isPresent();
            case LEAVING, REMOVED -> !isSwitching;
        };
    }

    static int largestOdd(int most) {
        return most % 2 == 0 ? Math.max(0, most - 1) : most;
    }

    /** Adds up to so many, those of zones that are least among them first, then by name. */
    private void addSpread(List<NodeId> chosen, List<NodeId> candidates, int size) {
        SortedSet<NodeId> left = new TreeSet<>(candidates);
        while (chosen.size() < size && !left.isEmpty()) {
            NodeId next =
                    left.stream()
                            .min(Comparator.comparingLong(member -> ofItsZone(chosen, member)))
                            .orElseThrow();
            left.remove(next);
            chosen.add(next);
        }
    }

    private long ofItsZone(List<NodeId> chosen, NodeId member) {
        return chosen.stream().filter(other -> zone(other).equals(zone(member))).count();
    }

    private String zone(NodeId node) {
        Member member = membership.member(node);
        return member == null ? Member.DEFAULT_ZONE : member.zone();
    }

    private Voters voters(List<NodeId> nodes) {
        Voters voters = Voters.NOBODY;
        for (NodeId node : nodes) {
            long admitted = present.incarnationOf(node);
            boolean isNew = !present.contains(node);
            voters = voters.with(node, isNew ? outlook.incarnationOf(node) : admitted);
        }
        return voters;
    }
}
