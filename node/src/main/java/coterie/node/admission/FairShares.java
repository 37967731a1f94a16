package coterie.node.admission;

import coterie.cluster.status.SlowRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when each request starts. While the {@link Window} has room, that is at once. Otherwise
 * callers take turns by the work that they cause, and so do the buckets of a caller. A request
 * occupies the window until its replicas have replied, so the window bounds their work too.
 *
 * <ul>
 *   <li>A caller may start a request while it holds less of the window than is free. One caller
 *       thus takes half, two take a third each, and a newcomer always finds room.
 *   <li>A bucket with almost nothing in flight uses a small reserve, and so never waits for the end
 *       of someone's large request.
 *   <li>A request is shed if its own queue is too slow. Only a caller that asks for more than its
 *       share builds such a queue.
 * </ul>
 *
 * <p>Not thread-safe. A method that returns tickets has started or shed them, and the caller must
 * act on their {@linkplain Ticket#state state}.
 */
public final class FairShares {

    /** How often {@link #tick} must be called while {@link #needsTicks} holds. */
    public static final long TICK_NANOS = 10_000_000;

    /** A burst may wait for its timeout divided by this. The rest is for the replicas. */
    public static final int MAX_WAIT_DIVISOR = 2;

    /** A request is shed on arrival if its queue is behind by its timeout divided by this. */
    public static final int OVERLOAD_DIVISOR = 4;

    /** The most that a light bucket has in flight. */
    static final int LIGHT_WORK = 8 * Work.REQUEST;

    /** What a light request may take beyond twice its lane's usual time. */
    private static final long LIGHT_SLACK_NANOS = 10_000_000;

    /** Bounds the search for a caller that may start, if thousands wait. */
    private static final int MAX_PASSED_PARTS = 8;

    /**
     * A caller that has started nothing for this long waits for replicas, and does not use the
     * node.
     */
    private static final long STALL_NANOS = 1_000_000_000;

    private static final long SWEEP_NANOS = 10_000_000_000L;

    /** Any request may name a new bucket, so this many cause an early sweep of the idle ones. */
    static final int MAX_NEW_BUCKETS = 2_048;

    /**
     * The counts of one caller and bucket since it first waited. They restart after it has been
     * idle for a while.
     *
     * @param waiting the requests that wait now
     * @param waitedMicros the total wait of the started ones
     */
    public record Slowed(
            String caller,
            String bucket,
            int waiting,
            long started,
            long waitedMicros,
            long shed) {}

    private final Share root = new Share("", null);
    private final Window window;
    private final SlowRequests slowRequests;
    private long reserveUsed;

    /** The weight of the stalled callers, which leaves the others their room. */
    private long stalledWeight;

    private long stallCheckNanos;
    private long tickedNanos;
    private long sweptNanos;
    private int newBuckets;

    /**
     * @param loops how many event loops serve requests
     * @param members passes a request to {@link #onSlowRequest} of the other members
     */
    public FairShares(int loops, Consumer<SlowRequest> members, long nowNanos) {
        this.slowRequests = new SlowRequests(members, nowNanos);
        this.window = new Window(loops, nowNanos);
        this.tickedNanos = nowNanos;
        this.stallCheckNanos = nowNanos;
        this.sweptNanos = nowNanos;
    }

    /**
     * Starts, queues or sheds a request.
     *
     * @param maxWaiting how many tickets its queue may hold
     * @return its state. If it waits, a later {@link #end}, {@link #startWaiting} or {@link #tick}
     *     returns it
     */
    public Ticket.State admit(
            Ticket ticket,
            String caller,
            String bucket,
            Lane kind,
            long maxWaiting,
            long nowNanos) {
        if (nowNanos - sweptNanos > SWEEP_NANOS || newBuckets >= MAX_NEW_BUCKETS) {
            newBuckets = 0;
            sweptNanos = nowNanos;
            root.sweep();
        }
        Share callerShare = root.part(caller);
        Share bucketShare = callerShare.part(bucket);
        newBuckets += bucketShare.parts.isEmpty() ? 1 : 0;
        Share lane = bucketShare.part(kind);
        if (!lane.hasMeasurement) {
            lane.estimate = kind.initialEstimate();
        }
        ticket.lane = lane;
        ticket.mayWaitForChange = kind == Lane.WAIT;
        ticket.arrivedNanos = nowNanos;
        long work = estimate(ticket);
        boolean isSmall = bucketShare.waitingCount == 0 && work <= LIGHT_WORK;
        ticket.isLight = isSmall && bucketShare.running < LIGHT_WORK;
        ticket.hasRivals = root.running - bucketShare.running > LIGHT_WORK;
        if (ticket.isLight && ticket.hasRivals) {
            window.onLightRequest(nowNanos);
        }
        if (root.waitingCount == 0 && hasRoom(callerShare)) {
            start(ticket, work, nowNanos);
        } else if (isSmall && bucketShare.running + reserveUsed < window.min() / 2) {
            ticket.usesReserve = true;
            reserveUsed += work;
            start(ticket, work, nowNanos);
        } else if (!ticket.isContinuation && isOverloaded(lane, ticket, maxWaiting, nowNanos)) {
            shed(ticket);
        } else {
            if (!needsTicks()) {
                window.beginRound(nowNanos);
            }
            (ticket.isContinuation ? lane.continuations : lane.arrivals).add(ticket);
            lane.onQueued();
        }
        return ticket.state;
    }

    private static boolean isOverloaded(Share lane, Ticket ticket, long maxWaiting, long nowNanos) {
        Ticket oldest = lane.arrivals.peek();
        return oldest != null
                && (lane.arrivals.size() >= maxWaiting
                        || nowNanos - oldest.arrivedNanos > ticket.timeoutNanos / OVERLOAD_DIVISOR);
    }

    /**
     * Frees the room of a running request. Does nothing for any other ticket.
     *
     * @param work what it has taken, or 0 if that says nothing about the next one
     */
    public List<Ticket> end(Ticket ticket, long work, long nowNanos) {
        if (ticket.state != Ticket.State.RUNNING) {
            return List.of();
        }
        ticket.state = Ticket.State.ENDED;
        Share lane = laneOf(ticket);
        if (work > 0) {
            long each = Math.max(1, work / ticket.count);
            lane.estimate = lane.hasMeasurement ? (3 * lane.estimate + each) / 4 : each;
            lane.hasMeasurement = true;
        }
        if (!ticket.hasBeenReleased) {
            recordLatency(ticket, work > 0 && !ticket.mayWaitForChange, nowNanos);
        }
        return release(ticket, nowNanos);
    }

    /** Frees the room of a started request that may be idle now. Its work counts when it ends. */
    public List<Ticket> release(Ticket ticket, long nowNanos) {
        ticket.hasBeenReleased = true;
        laneOf(ticket).addRunning(-ticket.weight);
        reserveUsed -= ticket.usesReserve ? ticket.weight : 0;
        stalledWeight -= callerOf(ticket).isStalled ? ticket.weight : 0;
        ticket.weight = 0;
        return startWaiting(nowNanos);
    }

    /**
     * A lane's usual time is its lowest, which rises slowly. The replicas may have become more
     * distant, and that must not throttle the other callers for long.
     */
    private void recordLatency(Ticket ticket, boolean isTypical, long nowNanos) {
        Share lane = laneOf(ticket);
        long startedNanos = ticket.arrivedNanos + ticket.waitedNanos;
        long nanos = nowNanos - startedNanos;
        boolean isDelayed = isTypical && (nanos - LIGHT_SLACK_NANOS) / 2 > lane.usualNanos;
        if (ticket.isLight && ticket.hasRivals) {
            window.onLightRequestEnded(isDelayed, startedNanos, nowNanos);
        } else {
            window.onEnded(startedNanos, nowNanos);
        }
        if (ticket.isLight && isTypical && nanos > LIGHT_SLACK_NANOS) {
            slowRequests.add(callerOf(ticket), bucketOf(ticket), nanos, isDelayed, nowNanos);
        }
        if (isTypical) {
            lane.usualNanos =
                    nanos < lane.usualNanos
                            ? nanos
                            : lane.usualNanos + (nanos - lane.usualNanos) / 256;
        }
    }

    /**
     * Makes room on the replicas for a light caller at another member, unless that caller is busy
     * with the same bucket here.
     */
    public void onSlowRequest(SlowRequest request, long nowNanos) {
        Share caller = root.parts.get(request.caller());
        Share bucket = caller == null ? null : caller.parts.get(request.bucket());
        long own = bucket == null ? 0 : bucket.running;
        if (own < LIGHT_WORK && root.running - own > LIGHT_WORK) {
            window.onLightRequest(nowNanos);
            if (request.isDelayed()) {
                window.onLightRequestEnded(true, nowNanos - request.nanos(), nowNanos);
            }
        }
    }

    /** Starts the waiting requests for which there is room. */
    public List<Ticket> startWaiting(long nowNanos) {
        if (root.waitingCount == 0) {
            return List.of();
        }
        List<Ticket> decided = new ArrayList<>();
        for (Ticket next = nextToStart(nowNanos); next != null; next = nextToStart(nowNanos)) {
            Share lane = laneOf(next);
            (next.isContinuation ? lane.continuations : lane.arrivals).remove();
            if (isLate(next, nowNanos)) {
                lane.onDequeued(0);
                shed(next);
            } else {
                long work = estimate(next);
                lane.onDequeued(work);
                start(next, work, nowNanos);
            }
            decided.add(next);
        }
        return List.copyOf(decided);
    }

    /**
     * A caller without room is passed, so that the node never idles while its replicas are slow. If
     * the node has enough to do, the others may get only one window of work ahead of it, unless it
     * seems to stall.
     */
    private @Nullable Ticket nextToStart(long nowNanos) {
        Share blocked = null;
        int passed = 0;
        for (Share caller : root.waitingParts) {
            if (passed++ == MAX_PASSED_PARTS
                    || (blocked != null
                            && window.isBusy()
                            && caller.leadOver(blocked) > window.size())) {
                break;
            }
            if (hasRoom(caller)) {
                return caller.waitingParts.first().waitingParts.first().next();
            }
            if (blocked == null && nowNanos - caller.startedNanos < STALL_NANOS / 2) {
                blocked = caller;
            }
        }
        return null;
    }

    /** Whether requests wait, or the window differs from an idle node's. */
    public boolean needsTicks() {
        return root.waitingCount > 0 || window.size() != window.min();
    }

    /**
     * Adjusts the window, and sheds the requests that have waited too long. Calls that come too
     * early are ignored, so every event loop may make them.
     *
     * @param delayNanos how long a task now waits for the busiest event loop
     */
    public List<Ticket> tick(long delayNanos, long nowNanos) {
        if (nowNanos - tickedNanos < TICK_NANOS) {
            return List.of();
        }
        tickedNanos = nowNanos;
        window.adjust(delayNanos, root.waitingCount > 0, nowNanos);
        window.recordUse(root.running);
        if (nowNanos - stallCheckNanos > STALL_NANOS / 8) {
            stallCheckNanos = nowNanos;
            for (Share caller : root.parts.values()) {
                setStalled(
                        caller, caller.running > 0 && nowNanos - caller.startedNanos > STALL_NANOS);
            }
        }
        List<Ticket> decided = new ArrayList<>();
        shedLate(root, nowNanos, decided);
        decided.addAll(startWaiting(nowNanos));
        return List.copyOf(decided);
    }

    private void shedLate(Share share, long nowNanos, List<Ticket> decided) {
        for (Share part : List.copyOf(share.waitingParts)) {
            shedLate(part, nowNanos, decided);
        }
        for (ArrayDeque<Ticket> queue : List.of(share.continuations, share.arrivals)) {
            while (!queue.isEmpty() && isLate(queue.getFirst(), nowNanos)) {
                Ticket late = queue.remove();
                share.onDequeued(0);
                shed(late);
                decided.add(late);
            }
        }
    }

    /** The callers and buckets whose recent requests have waited or were shed. */
    public List<Slowed> slowed() {
        List<Slowed> slowed = new ArrayList<>();
        root.parts.forEach((caller, callerShare) ->
                callerShare.parts.forEach((bucket, share) -> {
                    if (share.isSlowed()) {
                        slowed.add(
                                new Slowed(
                                        caller.toString(),
                                        bucket.toString(),
                                        share.waitingCount,
                                        share.started,
                                        share.waitedNanos / 1_000,
                                        share.shed));
                    }
                }));
        return slowed;
    }

    int bucketCount() {
        return root.parts.values().stream().mapToInt(caller -> caller.parts.size()).sum();
    }

    private boolean hasRoom(Share caller) {
        return caller.running < window.size() - (root.running - stalledWeight);
    }

    /** No request fills the window, however large it is. */
    private long maxWeight() {
        return window.size() / 2;
    }

    private void start(Ticket ticket, long work, long nowNanos) {
        ticket.weight = Math.min(work, maxWeight());
        ticket.waitedNanos = nowNanos - ticket.arrivedNanos;
        Share caller = callerOf(ticket);
        setStalled(caller, false);
        caller.startedNanos = nowNanos;
        laneOf(ticket).addRunning(ticket.weight);
        window.recordUse(root.running);
        Share bucket = bucketOf(ticket);
        bucket.waitedNanos += ticket.count * ticket.waitedNanos;
        bucket.started += bucket.isSlowed() ? ticket.count : 0;
        ticket.state = Ticket.State.RUNNING;
    }

    private void setStalled(Share caller, boolean isStalled) {
        if (caller.isStalled != isStalled) {
            caller.isStalled = isStalled;
            stalledWeight += isStalled ? caller.running : -caller.running;
        }
    }

    private static void shed(Ticket ticket) {
        bucketOf(ticket).shed += ticket.count;
        ticket.state = Ticket.State.SHED;
    }

    private static boolean isLate(Ticket ticket, long nowNanos) {
        return nowNanos - ticket.arrivedNanos > ticket.timeoutNanos / MAX_WAIT_DIVISOR;
    }

    /** What a read costs is known only afterwards, so it is estimated from earlier ones. */
    private static long estimate(Ticket ticket) {
        return Math.max(ticket.knownWork, ticket.count * laneOf(ticket).estimate);
    }

    private static Share laneOf(Ticket ticket) {
        return Objects.requireNonNull(ticket.lane);
    }

    private static Share callerOf(Ticket ticket) {
        return Objects.requireNonNull(bucketOf(ticket).parent);
    }

    private static Share bucketOf(Ticket ticket) {
        return Objects.requireNonNull(laneOf(ticket).parent);
    }
}
