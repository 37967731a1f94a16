package coterie.cluster.membership;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.environment.ClusterClock.Reading;
import coterie.cluster.environment.Environment;
import coterie.cluster.message.NodeMessage.ClockMessage.ClockReading;
import coterie.cluster.message.NodeMessage.ClockMessage.ReadClock;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.storage.version.Value;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Maintains cluster time during a network partition between regions. The leader may then be
 * unreachable, or lack a majority of the clocks, for days.
 *
 * <p>A node that starts asks the members of its region, and adopts the latest cluster time that
 * they report. If none has one for a whole lease, they have all restarted, and a majority of their
 * wall clocks decides. The leader's next grant replaces either.
 *
 * <p>A node that has cluster time asks them whether most wall clocks have stepped. It then keeps
 * both times until the leader grants one, because a whole region may share one bad time server.
 */
final class RegionClock {

    /** A reply counts only in the round of its request, so it is at most this old. */
    static final long ROUND_NANOS = 1_000_000_000L;

    private static final long MAX_READING_AGE_NANOS = 2 * ROUND_NANOS;

    /** The interval between rounds while this node's own clock gives no reason for one. */
    private static final long IDLE_NANOS = 10 * ROUND_NANOS;

    private final NodeId self;
    private final Environment environment;
    private final ClusterClock clock;
    private final ClockSurvey wallClocks = new ClockSurvey();
    private final ReportedClock ownClock;
    private final long createdAtNanos;
    private long lastRoundNanos;
    private @Nullable Round round;
    private @Nullable ReportedTime latest;

    private record Round(long number, long startNanos) {}

    private record ReportedTime(Reading steady, Reading majority) {}

    RegionClock(NodeId self, Environment environment, ClusterClock clock, ReportedClock ownClock) {
        this.self = self;
        this.environment = environment;
        this.clock = clock;
        this.ownClock = ownClock;
        this.createdAtNanos = environment.nanos();
        this.lastRoundNanos = createdAtNanos;
    }

    /** Ends the current round and starts the next, when that is due. */
    void tick(Membership membership, long leaseNanos) {
        long nowNanos = environment.nanos();
        Reading steady = clock.steadyTime();
        boolean hasRecentGrant = steady != null && nowNanos - steady.atNanos() < leaseNanos;
        if (hasRecentGrant
                || (round != null && nowNanos - round.startNanos() < ROUND_NANOS)
                || !membership.topology().hasSeveralRegions()) {
            return;
        }
        if (steady == null) {
            adoptTime(membersOfOwnRegion(membership), leaseNanos, nowNanos);
        } else if (round != null) {
            explainSteps(membersOfOwnRegion(membership), leaseNanos, nowNanos);
        }
        round = null;
        if (clock.steadyTime() == null
                || clock.hasUnexplainedStep()
                || nowNanos - lastRoundNanos >= IDLE_NANOS) {
            ReadClock request = new ReadClock(membership.epoch(), environment.random().nextLong());
            round = new Round(request.number(), nowNanos);
            lastRoundNanos = nowNanos;
            membersOfOwnRegion(membership)
                    .keySet()
                    .forEach(member -> environment.send(member, request));
        }
    }

    private void adoptTime(SortedMap<NodeId, MemberState> region, long leaseNanos, long nowNanos) {
        if (latest != null) {
            clock.onTimeGranted(
                    latest.steady().millisAt(nowNanos), latest.majority().millisAt(nowNanos));
        } else if (nowNanos - createdAtNanos >= leaseNanos) {
            long millis = majorityMillis(region, nowNanos);
            clock.onTimeGranted(millis, millis);
        }
    }

    private void explainSteps(
            SortedMap<NodeId, MemberState> region, long leaseNanos, long nowNanos) {
        clock.onTimeGranted(Value.NO_TIME, majorityMillis(region, nowNanos));
        if (wallClocks.hasHeardMajority(region)) {
            ownClock.acceptStepOlderThan(Math.max(leaseNanos, MAX_READING_AGE_NANOS));
        }
    }

    private long majorityMillis(SortedMap<NodeId, MemberState> region, long nowNanos) {
        return wallClocks.clusterMillis(region, MAX_READING_AGE_NANOS, nowNanos);
    }

    private SortedMap<NodeId, MemberState> membersOfOwnRegion(Membership membership) {
        String region = membership.regionOf(self);
        SortedMap<NodeId, MemberState> members = membership.states();
        members.keySet().removeIf(member -> !membership.regionOf(member).equals(region));
        return members;
    }

    void onMessage(NodeId from, ReadClock request) {
        Reading steady = clock.steadyTime();
        long steadyMillis = steady == null ? Value.NO_TIME : steady.millisAt(environment.nanos());
        environment.send(
                from,
                new ClockReading(
                        request.epoch(),
                        request.number(),
                        environment.wallMillis(),
                        steadyMillis,
                        steady == null ? Value.NO_TIME : steadyMillis + clock.stepMillis()));
    }

    void onMessage(NodeId from, ClockReading reply) {
        long nowNanos = environment.nanos();
        if (round == null
                || reply.number() != round.number()
                || nowNanos - round.startNanos() > ROUND_NANOS) {
            return;
        }
        wallClocks.recordClock(from, reply.wallMillis(), nowNanos);
        boolean hasTime =
                reply.steadyMillis() != Value.NO_TIME && reply.majorityMillis() != Value.NO_TIME;
        if (hasTime
                && (latest == null || reply.steadyMillis() > latest.steady().millisAt(nowNanos))) {
            latest =
                    new ReportedTime(
                            new Reading(reply.steadyMillis(), nowNanos),
                            new Reading(reply.majorityMillis(), nowNanos));
        }
    }
}
