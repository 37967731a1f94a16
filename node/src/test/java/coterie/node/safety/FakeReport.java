package coterie.node.safety;

import coterie.cluster.membership.ClockStatus;
import coterie.cluster.status.Health;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The report of a healthy member, which a test can change. */
final class FakeReport implements MemberSafety {
    boolean ready = true;
    Health health = Health.HEALTHY;
    boolean full;
    boolean certificateExpired;
    Set<Integer> stoppedPartitions = Set.of();
    boolean hasCorruptShard;
    long unrepairedRows;
    long losses;
    long divergedUpdates;
    boolean hasHints;
    Map<String, Set<Integer>> unverified = Map.of();
    StrongStatus strong = StrongStatus.NONE;
    List<String> awaitedMembers = List.of();
    ClockStatus clock = ClockStatus.HEALTHY;
    LagReport lag = new LagReport(List.of(), 1, List.of());
    Map<String, Set<Integer>> uncopied = Map.of();

    @Override
    public boolean ready() {
        return ready;
    }

    @Override
    public Health health() {
        return health;
    }

    @Override
    public boolean full() {
        return full;
    }

    @Override
    public Set<Integer> stoppedPartitions() {
        return stoppedPartitions;
    }

    @Override
    public boolean hasCorruptShard() {
        return hasCorruptShard;
    }

    @Override
    public long unrepairedRows() {
        return unrepairedRows;
    }

    @Override
    public long losses() {
        return losses;
    }

    @Override
    public long divergedUpdates() {
        return divergedUpdates;
    }

    @Override
    public boolean hasHints() {
        return hasHints;
    }

    @Override
    public Map<String, Set<Integer>> unverified() {
        return unverified;
    }

    @Override
    public StrongStatus strong() {
        return strong;
    }

    @Override
    public List<String> awaitedMembers() {
        return awaitedMembers;
    }

    @Override
    public ClockStatus clock() {
        return clock;
    }

    @Override
    public LagReport lag() {
        return lag;
    }

    @Override
    public Map<String, Set<Integer>> uncopied() {
        return uncopied;
    }

    @Override
    public boolean certificateExpired() {
        return certificateExpired;
    }
}
