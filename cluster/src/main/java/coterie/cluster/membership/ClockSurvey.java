package coterie.cluster.membership;

import coterie.cluster.environment.ClusterClock.Reading;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The leader's table of the members' wall clocks, from which it derives cluster time. A majority of
 * the members that store data must agree, so a minority of wrong clocks cannot move the time,
 * however wrong they are.
 */
final class ClockSurvey {
    /** The largest difference between clocks that agree. */
    static final long MAX_SPREAD_MILLIS = 2_000;

    private final Map<NodeId, Reading> clocks = new TreeMap<>();

    /** Records a member's wall clock. {@link Value#NO_TIME} removes its reading. */
    void recordClock(NodeId member, long wallMillis, long nowNanos) {
        if (wallMillis == Value.NO_TIME) {
            clocks.remove(member);
        } else {
            clocks.put(member, new Reading(wallMillis, nowNanos));
        }
    }

    /**
     * The median of the majority whose clocks are closest together, or {@link Value#NO_TIME} if no
     * majority agrees.
     */
    long clusterMillis(SortedMap<NodeId, MemberState> members, long maxAgeNanos, long nowNanos) {
        clocks.keySet().retainAll(members.keySet());
        clocks.values().removeIf(clock -> nowNanos - clock.atNanos() > maxAgeNanos);
        List<NodeId> eligible = eligibleMembers(members);
        long[] times =
                eligible.stream()
                        .map(clocks::get)
                        .filter(Objects::nonNull)
                        .mapToLong(clock -> clock.millisAt(nowNanos))
                        .sorted()
                        .toArray();
        int majority = eligible.size() / 2 + 1;
        long median = Value.NO_TIME;
        long bestSpread = MAX_SPREAD_MILLIS + 1;
        for (int first = 0; first + majority <= times.length; first++) {
            long spread = times[first + majority - 1] - times[first];
            if (spread < bestSpread) {
                bestSpread = spread;
                median = times[first + majority / 2];
            }
        }
        return median;
    }

    /** Whether {@link #clusterMillis} last had readings of a majority, even if they disagreed. */
    boolean hasHeardMajority(SortedMap<NodeId, MemberState> members) {
        List<NodeId> eligible = eligibleMembers(members);
        return 2 * eligible.stream().filter(clocks::containsKey).count() > eligible.size();
    }

    /**
     * The members whose clocks count. Standbys, joining and removed members may be down for a long
     * time, so they never enlarge the required majority. One of them is added as a tie-breaker if
     * the count is even, so that two nodes and a standby survive a failure. In a region where none
     * stores data, all count.
     */
    private List<NodeId> eligibleMembers(SortedMap<NodeId, MemberState> members) {
        List<NodeId> eligible = new ArrayList<>();
        members.forEach((member, state) -> {
            if (state == MemberState.ACTIVE || state == MemberState.LEAVING) {
                eligible.add(member);
            }
        });
        if (eligible.isEmpty()) {
            return List.copyOf(members.keySet());
        }
        if (eligible.size() % 2 == 0) {
            clocks.keySet().stream()
                    .filter(member -> !eligible.contains(member))
                    .findFirst()
                    .ifPresent(eligible::add);
        }
        return List.copyOf(eligible);
    }
}
