package coterie.replication.shard;

import coterie.storage.version.Value;
import java.util.function.LongBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A node's cluster time: the time that the leader last granted, advanced by the monotonic clock. A
 * wrong wall clock on this node does not affect it. Thread-safe.
 *
 * <p>After most wall clocks have stepped, nobody can tell whether the old or the new time is right.
 * The leader then grants both. Values expire by the earlier one, and a time to live counts from the
 * later one, so no value expires early whichever prevails.
 */
public final class ClusterClock {

    /**
     * A step up to this size is followed at once. It is well below {@link
     * ExpiryLoop#MARGIN_MILLIS}.
     */
    public static final long SMALL_STEP_MILLIS = 5_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final Environment environment;

    /** The time that continues from before any recent step. */
    private volatile @Nullable Reading steady;

    /** The time that most wall clocks show. */
    private volatile @Nullable Reading majority;

    /** This node's wall clock when it was last known to have no unexplained step. */
    private volatile Reading own;

    private volatile boolean isWanted;

    /** What a clock showed at a moment of this node's monotonic clock. */
    public record Reading(long millis, long atNanos) {

        /** What that clock shows at a later moment. */
        public long millisAt(long nowNanos) {
            return millis + (nowNanos - atNanos) / NANOS_PER_MILLI;
        }

        /** Whether the two clocks are at most a small step apart. */
        public boolean isNear(@Nullable Reading other) {
            return other != null && Math.abs(millis - other.millisAt(atNanos)) <= SMALL_STEP_MILLIS;
        }
    }

    public ClusterClock(Environment environment) {
        this.environment = environment;
        this.own = wallClock();
    }

    private Reading wallClock() {
        return new Reading(environment.wallMillis(), environment.nanos());
    }

    /**
     * The time by which values expire, or {@link Value#NO_TIME} if none was granted since the node
     * started.
     */
    public long millis() {
        return combined(Math::min);
    }

    /** The latest that the time may turn out to be, or {@link Value#NO_TIME}. */
    public long latestMillis() {
        return combined(Math::max);
    }

    private long combined(LongBinaryOperator choice) {
        Reading first = steady;
        Reading second = majority;
        if (first == null) {
            return Value.NO_TIME;
        }
        long nowNanos = environment.nanos();
        return choice.applyAsLong(
                first.millisAt(nowNanos), (second == null ? first : second).millisAt(nowNanos));
    }

    /**
     * {@link #millis} for a caller that cannot proceed without it. It is also {@link Value#NO_TIME}
     * during an unexplained step. A missing time is requested soon.
     */
    public long requireMillis() {
        long millis = hasUnexplainedStep() ? Value.NO_TIME : millis();
        if (millis == Value.NO_TIME) {
            isWanted = true;
        }
        return millis;
    }

    /**
     * The time from which a time to live counts, or {@link Value#NO_TIME} if no expiry may be
     * written now.
     */
    public long writeMillis() {
        return requireMillis() == Value.NO_TIME ? Value.NO_TIME : latestMillis();
    }

    /** How far most wall clocks have stepped away from the steady time, or 0. */
    public long stepMillis() {
        Reading first = steady;
        Reading second = majority;
        return first == null || second == null || first.isNear(second)
                ? 0
                : second.millisAt(first.atNanos()) - first.millis();
    }

    /**
     * Whether this node's wall clock has stepped, and it is not known yet whether most others have.
     */
    public boolean hasUnexplainedStep() {
        return isUnexplained(wallClock());
    }

    /**
     * How far a step that cluster time may yet follow has put this node's wall clock ahead, or 0.
     */
    long steppedAheadMillis() {
        return steady != null && (stepMillis() > 0 || hasUnexplainedStep())
                ? Math.max(0, environment.wallMillis() - millis())
                : 0;
    }

    private boolean isUnexplained(Reading wall) {
        return !wall.isNear(own) && !wall.isNear(majority);
    }

    /** Follows the wall clock, unless it has an unexplained step. */
    public void followWallClock() {
        Reading wall = wallClock();
        if (!isUnexplained(wall)) {
            own = wall;
        }
    }

    /** The step of this node's wall clock to this reading has turned out to be its own. */
    public void dismissStep(Reading wall) {
        own = wall;
    }

    /** The time that continues from before any recent step, or null. */
    public @Nullable Reading steady() {
        return steady;
    }

    /** Whether a caller has lacked the time since the leader's last response. */
    public boolean isWanted() {
        return isWanted;
    }

    /** The leader has responded. Either time may be {@link Value#NO_TIME}. */
    public void granted(long steadyMillis, long majorityMillis) {
        // A new leader may not have heard enough clocks yet, so a known step stays in force.
        long current =
                majorityMillis == Value.NO_TIME && stepMillis() == 0
                        ? steadyMillis
                        : majorityMillis;
        if (current != Value.NO_TIME) {
            majority = new Reading(current, environment.nanos());
        }
        if (steadyMillis != Value.NO_TIME) {
            steady = new Reading(steadyMillis, environment.nanos());
        }
        isWanted = false;
    }

    /** The seconds since a time was last granted, or NaN if none was. */
    public double ageSeconds() {
        Reading reading = steady;
        return reading == null ? Double.NaN : (environment.nanos() - reading.atNanos()) / 1e9;
    }

    /** This node's wall clock minus the steady time in seconds, or NaN. */
    public double offsetSeconds() {
        Reading reading = steady;
        return reading == null
                ? Double.NaN
                : (environment.wallMillis() - reading.millisAt(environment.nanos())) / 1e3;
    }
}
