package coterie.cluster.environment;

import coterie.storage.version.Value;
import java.util.function.LongBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A node's cluster time: the time that the leader last granted, advanced by the monotonic clock. A
 * wrong wall clock on this node does not affect it. Thread-safe.
 *
 * <p>A <em>step</em> is a sudden jump of a wall clock. After most members' wall clocks have
 * stepped, it is unknown whether the old or the new time is right. The leader then grants both.
 * Values expire by the earlier one, and a time to live counts from the later one, so no value
 * expires early in either case.
 */
public final class ClusterClock {

    /**
     * A step up to this size is followed at once. It is well below {@code
     * ExpiryLoop.DELETION_DELAY_MILLIS}.
     */
    public static final long SMALL_STEP_MILLIS = 5_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final Environment environment;

    /** The granted time that ignores any recent wall-clock step. */
    private volatile @Nullable Reading steadyTime;

    /** The time that most wall clocks show. */
    private volatile @Nullable Reading majorityTime;

    /** This node's wall clock when it was last known to have no unexplained step. */
    private volatile Reading lastTrustedWallClock;

    private volatile boolean isGrantNeeded;

    /**
     * A clock's value, paired with the time on this node's monotonic clock at which it was read.
     */
    public record Reading(long millis, long atNanos) {

        /** Extrapolates the reading to a later monotonic time. */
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
        this.lastTrustedWallClock = wallClock();
    }

    private Reading wallClock() {
        return new Reading(environment.wallMillis(), environment.nanos());
    }

    /**
     * The time by which values expire, or {@link Value#NO_TIME} if none was granted since the node
     * started.
     */
    public long millis() {
        return selectGrantedMillis(Math::min);
    }

    /** The later of the two granted times, or {@link Value#NO_TIME}. */
    public long upperBoundMillis() {
        return selectGrantedMillis(Math::max);
    }

    private long selectGrantedMillis(LongBinaryOperator choice) {
        Reading steadyReading = steadyTime;
        Reading majorityReading = majorityTime;
        if (steadyReading == null) {
            return Value.NO_TIME;
        }
        long nowNanos = environment.nanos();
        return choice.applyAsLong(
                steadyReading.millisAt(nowNanos),
                (majorityReading == null ? steadyReading : majorityReading).millisAt(nowNanos));
    }

    /**
     * {@link #millis} for a caller that cannot proceed without it. It is also {@link Value#NO_TIME}
     * during an unexplained step. A missing time is requested soon.
     */
    public long trustedMillisOrRequestGrant() {
        long millis = hasUnexplainedStep() ? Value.NO_TIME : millis();
        if (millis == Value.NO_TIME) {
            isGrantNeeded = true;
        }
        return millis;
    }

    /**
     * The time from which a time to live counts, or {@link Value#NO_TIME} if no expiry may be
     * written now.
     */
    public long ttlStartMillis() {
        return trustedMillisOrRequestGrant() == Value.NO_TIME ? Value.NO_TIME : upperBoundMillis();
    }

    /** How far most wall clocks have stepped away from the steady time, or 0. */
    public long stepMillis() {
        Reading steadyReading = steadyTime;
        Reading majorityReading = majorityTime;
        return steadyReading == null
                        || majorityReading == null
                        || steadyReading.isNear(majorityReading)
                ? 0
                : majorityReading.millisAt(steadyReading.atNanos()) - steadyReading.millis();
    }

    /**
     * Whether this node's wall clock has stepped, and it is not known yet whether most others have.
     */
    public boolean hasUnexplainedStep() {
        return isUnexplained(wallClock());
    }

    /** How far this node's wall clock is ahead of cluster time while a step is unresolved, or 0. */
    public long steppedAheadMillis() {
        return steadyTime != null && (stepMillis() > 0 || hasUnexplainedStep())
                ? Math.max(0, environment.wallMillis() - millis())
                : 0;
    }

    private boolean isUnexplained(Reading wall) {
        return !wall.isNear(lastTrustedWallClock) && !wall.isNear(majorityTime);
    }

    /** Accepts the current wall clock as trusted, unless it has an unexplained step. */
    public void updateTrustedWallClock() {
        Reading wall = wallClock();
        if (!isUnexplained(wall)) {
            lastTrustedWallClock = wall;
        }
    }

    /**
     * Accepts this reading as trusted, after it turned out that only this node's wall clock
     * stepped.
     */
    public void acceptLocalStep(Reading wall) {
        lastTrustedWallClock = wall;
    }

    /** The granted time that ignores any recent wall-clock step, or null before the first grant. */
    public @Nullable Reading steadyTime() {
        return steadyTime;
    }

    /** Whether {@link #trustedMillisOrRequestGrant} has failed since the leader's last response. */
    public boolean isGrantNeeded() {
        return isGrantNeeded;
    }

    /** Applies the times in the leader's response. Either may be {@link Value#NO_TIME}. */
    public void onTimeGranted(long steadyMillis, long majorityMillis) {
        // A new leader may not have collected enough clock readings yet, so a known step is kept.
        long current =
                majorityMillis == Value.NO_TIME && stepMillis() == 0
                        ? steadyMillis
                        : majorityMillis;
        if (current != Value.NO_TIME) {
            majorityTime = new Reading(current, environment.nanos());
        }
        if (steadyMillis != Value.NO_TIME) {
            steadyTime = new Reading(steadyMillis, environment.nanos());
        }
        isGrantNeeded = false;
    }

    /** The seconds since a time was last granted, or NaN if none was. */
    public double secondsSinceLastGrant() {
        Reading reading = steadyTime;
        return reading == null ? Double.NaN : (environment.nanos() - reading.atNanos()) / 1e9;
    }

    /** This node's wall clock minus the steady time in seconds, or NaN. */
    public double offsetSeconds() {
        Reading reading = steadyTime;
        return reading == null
                ? Double.NaN
                : (environment.wallMillis() - reading.millisAt(environment.nanos())) / 1e3;
    }
}
