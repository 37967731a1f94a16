package coterie.storage.core;

import coterie.storage.UpdateOutcome;
import coterie.storage.UpdateOutcome.Cause;
import coterie.storage.core.UpdateQueue.Work;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The single writer of a shard, which commits updates in groups. Each iteration takes the queued
 * updates, applies them to the synced state, exposes the resulting records, syncs them as one
 * group, and acknowledges them. All updates that arrived during one sync thus share the next.
 * {@link Flusher} flushes the buffered rows to the tables concurrently.
 *
 * <p>A record is exposed before its sync, so that a coordinator can replicate it while the disk
 * syncs. If the sync then fails, the shard takes a new incarnation and stores the same records
 * again. A write that is lost nevertheless is never confused with a later one.
 *
 * <p>The {@link EngineRuntime} calls the writer on one thread. Any exception that it throws is a
 * failure to pass to {@link #stop}.
 */
public final class Writer {

    /** How often a writer without work looks whether a full disk has room again. */
    private static final long IDLE_NANOS = 1_000_000_000L;

    /**
     * In async durability so much is synced before its time, since an entry of the log is drafted
     * in memory.
     */
    private static final long MAX_UNSYNCED_BYTES = 16L << 20;

    private final UpdateQueue queue;
    private final WriteBuffers layers;
    private final Applier applier;
    private final GroupCommit groups;
    private final Flusher drain;
    private final DotSequence dots;
    private final ShardTrees trees;
    private final DiskSpaceGuard room;
    private final FlushTrigger backlog;
    private final StorageSettings settings;
    private final EngineRuntime host;
    private final LongAdder updates = new LongAdder();
    private final LongAdder commits = new LongAdder();
    private volatile boolean stopped;
    private volatile boolean ended;
    private long unsyncedSince;
    private long askedForRoom;
    private List<Work> taken = List.of();
    private List<AppliedUpdate> batch = List.of();
    private @Nullable IOException undrafted;
    private boolean shown;

    Writer(
            UpdateQueue queue,
            WriteBuffers layers,
            Applier applier,
            GroupCommit groups,
            Flusher drain,
            DotSequence dots,
            ShardTrees trees,
            DiskSpaceGuard room,
            StorageSettings settings,
            EngineRuntime host) {
        this.queue = queue;
        this.layers = layers;
        this.applier = applier;
        this.groups = groups;
        this.drain = drain;
        this.dots = dots;
        this.trees = trees;
        this.room = room;
        this.backlog = drain.backlog();
        this.settings = settings;
        this.host = host;
    }

    /**
     * How long there is nothing to do unless somebody wakes the writer; 0 if there is something.
     */
    public long waitNanos() {
        if (queue.hasWork()) {
            return 0;
        }
        long idleNanos = room.isFull() ? IDLE_NANOS : Long.MAX_VALUE;
        long ownNanos = layers.unsynced().isEmpty() ? idleNanos : Math.max(0, syncDueNanos());
        return Math.min(ownNanos, drain.waitNanos());
    }

    private long syncDueNanos() {
        return unsyncedSince + settings.syncInterval().toNanos() - host.nanos();
    }

    private boolean isAsync() {
        return settings.durability() == Durability.ASYNC;
    }

    /** Applies what is queued, and shows it. Returns whether {@link #sync} is to follow. */
    public boolean begin() throws IOException {
        taken = queue.take();
        if (!taken.isEmpty()) {
            apply();
        } else if (room.isFull() && host.nanos() - askedForRoom >= IDLE_NANOS) {
            hasRoom(0);
        }
        boolean due =
                !isAsync()
                        || layers.unsynced().bytes()
                                >= Math.min(MAX_UNSYNCED_BYTES, settings.overlayBytes())
                        || syncDueNanos() <= 0
                        || batch.stream().anyMatch(AppliedUpdate::needsSync);
        boolean syncs = due && !layers.unsynced().isEmpty();
        if (!syncs) {
            show();
            acknowledge();
        } else if (isAsync()) {
            show();
            acknowledgeEarly();
        }
        if (syncs) {
            draft();
        }
        return syncs;
    }

    private void apply() throws IOException {
        Applier.SpaceAvailable leave = leave();
        WriteBatch over = layers.unsynced();
        if (over.isEmpty()) {
            unsyncedSince = host.nanos();
        }
        shown = false;
        layers.apply(() -> {
            Applier.Turn turn = applier.apply(taken, over, layers.synced(), groups.ledger(), leave);
            batch = turn.applied();
            queue.putBack(turn.left());
        });
        taken = List.of();
    }

    /** Where there is little room, the tables take over the log first, so that it is known. */
    private Applier.SpaceAvailable leave() throws IOException {
        boolean stuck =
                layers.unsynced().bytes() > 2 * settings.overlayBytes()
                        || (drain.isStuck()
                                && layers.activeWrittenBytes() > 2 * settings.overlayBytes());
        if (stuck) {
            return new Applier.SpaceAvailable(false, false);
        }
        long bytes = 0;
        long deleted = 0;
        for (Work work : taken) {
            bytes += work.bytes();
            deleted += work.mayUseReserve() ? work.bytes() : 0;
        }
        boolean forWrites = hasRoom(bytes);
        if (!forWrites && layers.isOverTables() && drain.all(dots.state())) {
            forWrites = hasRoom(bytes);
        }
        if (!forWrites && groups.shrinkLog()) {
            forWrites = hasRoom(bytes);
        }
        return new Applier.SpaceAvailable(
                forWrites, forWrites || (deleted > 0 && room.forDeletes(deleted)));
    }

    /** Whether there is room for so much beside all that waits for the tables. */
    private boolean hasRoom(long bytes) {
        askedForRoom = host.nanos();
        return room.forWrites(bytes + layers.bytes());
    }

    /** Nothing is shown before there is a place for it in the log. */
    private void draft() {
        backlog.grows(host.nanos());
        try {
            groups.draft();
            undrafted = null;
            show();
        } catch (IOException e) {
            undrafted = e;
        }
    }

    /** Shows the batch, once. */
    private void show() {
        if (!shown && !batch.isEmpty()) {
            shown = true;
            List<AppliedUpdate> showing = batch;
            if (showing.stream().anyMatch(AppliedUpdate::isToBeShown)) {
                host.post(() -> AppliedUpdate.show(showing));
            }
        }
    }

    private void acknowledge() {
        if (!batch.isEmpty()) {
            List<AppliedUpdate> durable = batch;
            batch = List.of();
            for (AppliedUpdate applied : durable) {
                updates.add(applied.waits() ? 1 : 0);
            }
            host.post(() -> AppliedUpdate.complete(durable));
        }
    }

    /** Acknowledges what need not be synced for that. */
    private void acknowledgeEarly() {
        List<AppliedUpdate> all = batch;
        batch = all.stream().filter(applied -> !applied.needsSync()).toList();
        acknowledge();
        batch = all.stream().filter(AppliedUpdate::needsSync).toList();
    }

    /** Makes durable what was applied, and acknowledges it; where that fails, once more. */
    public void sync() throws IOException {
        IOException fault = written();
        boolean mayHelp = false;
        if (fault != null) {
            host.log().log(System.Logger.Level.ERROR, "a commit failed and will be retried", fault);
            dots.renew();
            mayHelp = room.releaseReserve();
            draft();
            fault = written();
        }
        if (fault == null) {
            commits.increment();
            acknowledge();
        } else {
            giveUp(fault, mayHelp);
        }
    }

    /** Writes what is drafted; null if that went well. */
    private @Nullable IOException written() {
        if (undrafted != null) {
            return undrafted;
        }
        try {
            backlog.grew(groups.sync());
            return null;
        } catch (IOException e) {
            return e;
        }
    }

    /** Twice in vain: a full disk is waited out, anything else ends the shard. */
    private void giveUp(IOException e, boolean reserveReleased) throws IOException {
        if (!room.explains(e)) {
            throw e;
        }
        host.log().log(
                System.Logger.Level.WARNING,
                "the disk is full"
                        + (reserveReleased ? ", and releasing the reserve was not enough" : ""));
        endBatch(
                shown
                        ? new UpdateOutcome.Failed("the disk or LMDB's map is full")
                        : new UpdateOutcome.Rejected(Cause.FULL));
        if (isAsync()) {
            // What was acknowledged stays, and is tried again after the interval.
            unsyncedSince = host.nanos();
        } else {
            layers.drop();
        }
    }

    /** Does what can wait until a turn's updates are acknowledged. */
    public void proceed() throws IOException {
        drain.proceed(dots.state());
        trees.answer(queue, dots.state().commits(), layers);
    }

    /** Lets the tables soon take over what is in the log. From any thread. */
    public void wantDrain() {
        drain.hurry();
        host.wakeWriter();
    }

    /** Whether the queue is closed and empty, and {@link #finish} is to follow. */
    public boolean isFinished() {
        return queue.isFinished();
    }

    /** Brings everything into the tables, and marks the shard as cleanly shut down. */
    public void finish() throws IOException {
        if (stopped) {
            return;
        }
        ended = true;
        if (!layers.unsynced().isEmpty()) {
            draft();
            sync();
        }
        if (layers.unsynced().isEmpty() && drain.all(dots.state())) {
            groups.end();
            trees.reject(queue);
        } else {
            stop(new IllegalStateException("the disk or LMDB's map is full"));
        }
    }

    private void endBatch(UpdateOutcome outcome) {
        List<AppliedUpdate> failing = batch;
        batch = List.of();
        boolean wasShown = shown;
        host.post(() -> {
            if (!wasShown) {
                AppliedUpdate.tellEnded(failing);
            }
            AppliedUpdate.fail(failing, outcome);
        });
    }

    /**
     * The disk is damaged or the program is wrong: nothing is written any more, and whoever waits
     * is told.
     */
    public void stop(Throwable cause) {
        stopped = true;
        ended = true;
        queue.close();
        host.log().log(
                System.Logger.Level.ERROR,
                "the shard has stopped and accepts no more requests; check its disk, then restart the node"
                        + (layers.unsynced().isEmpty() || !isAsync()
                                ? ""
                                : ". Writes of the last interval are lost"),
                cause);
        endBatch(
                shown
                        ? new UpdateOutcome.Failed("the shard has stopped: " + cause)
                        : new UpdateOutcome.Rejected(Cause.CLOSED));
        trees.reject(queue);
        reject(taken);
        while (!queue.isFinished()) {
            reject(queue.take());
        }
    }

    private void reject(List<Work> works) {
        List<AppliedUpdate> closed =
                works.stream()
                        .flatMap(work -> work.ended(new UpdateOutcome.Rejected(Cause.CLOSED)))
                        .toList();
        host.post(() -> AppliedUpdate.tellEnded(closed));
    }

    /** Whether it has stopped for a fault. */
    boolean isStopped() {
        return stopped;
    }

    /** Whether it will not write any more, for a fault or since the shard is closed. */
    boolean hasEnded() {
        return ended;
    }

    /** Updates made durable. */
    long updates() {
        return updates.sum();
    }

    /** Groups made durable. */
    long commits() {
        return commits.sum();
    }
}
