package coterie.replication.repair.hint;

import coterie.replication.shard.Backoff;
import coterie.replication.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.storage.HintCount;
import java.util.Map;
import java.util.TreeMap;

/**
 * Delivers one shard's hints to their targets (DeCandia et al., "Dynamo", SOSP 2007, §4.6).
 *
 * <p>It checks for reachable targets every second, and immediately when a peer returns. It waits
 * for nothing else, not even for a node to be idle. At most one {@link HintSession} runs per
 * target.
 */
public final class HintDelivery {

    static final long LOOK_NANOS = 1_000_000_000L;

    private static final Backoff RETRIES = new Backoff(LOOK_NANOS, 30_000_000_000L);

    private final ShardContext shard;
    private final Map<NodeId, Attempts> targets = new TreeMap<>();

    public HintDelivery(ShardContext shard) {
        this.shard = shard;
    }

    private final class Attempts {
        private boolean inProgress;
        private int failures;
        private long notBeforeNanos = shard.environment().nanos();

        void reset() {
            failures = 0;
            notBeforeNanos = shard.environment().nanos();
        }
    }

    /** Looks now, and at every interval from now on. */
    public void start() {
        look();
        shard.environment().onBeat(LOOK_NANOS, this::start);
    }

    /** The peer is there: what kept it from its hints may be over. */
    public void back(NodeId peer) {
        Attempts attempts = targets.get(peer);
        if (attempts != null) {
            attempts.reset();
        }
        look();
    }

    /**
     * The shard goes by another epoch: whoever could not take hints may not need to, and others may
     * have to take them.
     */
    public void ringChanged() {
        targets.values().forEach(Attempts::reset);
        look();
    }

    /** Whether hints for the target are for others now, wherever it is. */
    private boolean isForOthers(NodeId target) {
        return !shard.rings().topology().hasMember(target) || shard.holders().isHandingOver();
    }

    private void look() {
        for (HintCount count : shard.engine().hintCounts()) {
            Attempts attempts = targets.computeIfAbsent(count.target(), _ -> new Attempts());
            boolean inReach = shard.isInReach(count.target());
            boolean due = shard.environment().nanos() - attempts.notBeforeNanos >= 0;
            boolean isForOthers = isForOthers(count.target());
            if (!attempts.inProgress
                    && due
                    && (inReach || isForOthers || isTooOld(count.oldestSinceMillis()))) {
                attempts.inProgress = true;
                new HintSession(shard, count.target(), inReach, well -> ended(attempts, well))
                        .start();
            }
        }
    }

    private boolean isTooOld(long sinceMillis) {
        return shard.environment().wallMillis() - sinceMillis
                > shard.settings().hints().maxAgeMillis();
    }

    private void ended(Attempts attempts, boolean well) {
        attempts.inProgress = false;
        if (well) {
            attempts.reset();
        } else {
            attempts.notBeforeNanos =
                    shard.environment().nanos() + RETRIES.ceilingNanos(attempts.failures++);
        }
    }
}
