package coterie.simulator.cluster;

import coterie.replication.strong.rollback.RunHistory;
import coterie.replication.testkit.Clock;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Hint;
import coterie.storage.RecordLookup;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.Durability;
import coterie.storage.core.StorageSettings;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A simulated machine. Its disks persist across the processes that run on it, one at a time. */
final class Machine {

    private static final long HOUR_MILLIS = 3_600_000;

    /** What may gather in the log: little in most runs, to see it go into the tables. */
    private static final long LITTLE_BYTES = 16_000;

    /** One of so many scans finds the shard too busy. */
    private static final int REJECTED_READS = 200;

    private final SimulatedCluster cluster;
    private final NodeId id;
    private final Disks disks;
    private final long[] slownessNanos;
    private final SplittableRandom random;
    private final Clock clock;
    private final Map<TreeQuery, TreeView> trees = new HashMap<>();
    private @Nullable StateDisk metadataLog;
    private StateDisk lives = new StateDisk(RunHistory.NONE.encode());
    private @Nullable SimulatedProcess process;
    private boolean retired;
    private boolean givenUp;
    private long clockSkewMillis;
    private boolean stopping;
    private long wipedAtNanos = -1;
    private long givenUpAtNanos = -1;
    private long putBackAtNanos = -1;

    /** The greatest order of a life that was lost with a disk. */
    private long lostOrder = -1;

    private boolean startedBehindLostLife;
    private long fileIdentity = 1;
    private long sinceAtWipe = -1;
    private boolean isCopyUnchecked;

    /**
     * @param clock by which its processes live
     */
    Machine(SimulatedCluster cluster, NodeId id, int shards, SplittableRandom random, Clock clock) {
        this.cluster = cluster;
        this.id = id;
        this.random = random;
        this.clock = clock;
        this.slownessNanos = new long[shards];
        this.disks = new Disks(cluster.partitioner(), shards);
    }

    /** Its processes keep here from now on what they agree on. */
    void keepAgreement(StateDisk disk) {
        metadataLog = disk;
    }

    /** Starts a process, unless one runs, or the machine is out of use. */
    void start() {
        startedBehindLostLife |= wallMillis() <= lostOrder;
        if (process == null && !retired && isOutside()) {
            cluster.doorkeeper().awaits(this);
        } else if (process == null && !retired) {
            cluster.schedule().note("start", id.value());
            cluster.keptHints().checkAllOf(this);
            stopping = false;
            SimulatedProcess starting = new SimulatedProcess(cluster, this, random.split());
            process = starting;
            starting.start();
        }
    }

    /** Whether it knows nothing of what the cluster agrees on, and has to be let in first. */
    private boolean isOutside() {
        return metadataLog == null && cluster.scenario().turnover().agreed();
    }

    /** Whether it has an acceptor of that incarnation. */
    boolean mayVoteAs(long incarnation) {
        return !retired
                && metadataLog != null
                && cluster.logs().read(metadataLog.found()).incarnation() == incarnation;
    }

    /** Ends the process at once; what its disks had not synced is lost. */
    void crash() {
        SimulatedProcess dying = process;
        if (dying != null) {
            cluster.schedule().note("crash", id.value());
            if (disks.hints() > 0) {
                cluster.befell(CoverageEvent.CRASHED_WITH_HINTS);
            }
            process = null;
            dying.die();
            lives.crash(random);
            if (metadataLog != null) {
                metadataLog.crash(random);
            }
        }
    }

    /** Is held for dead, and will be removed: whatever it still says counts for nothing. */
    void giveUp() {
        givenUp = true;
        givenUpAtNanos = cluster.schedule().now();
        retire();
    }

    boolean isGivenUp() {
        return givenUp;
    }

    /** Goes out of use, with all that it holds. */
    void retire() {
        if (!retired) {
            cluster.schedule().note("retire", id.value());
            crash();
            retired = true;
            cluster.keptHints().gone(this);
        }
    }

    /** Comes into use again, though it was given up, with all that it held then. */
    void comeBack() {
        retired = false;
        start();
    }

    boolean isRetired() {
        return retired;
    }

    /**
     * Closes the process's storage, which marks it as cleanly shut down, and ends the process some
     * time later.
     */
    void stop(long lingeringNanos, Runnable then) {
        SimulatedProcess closing = process;
        if (closing == null || stopping) {
            return;
        }
        stopping = true;
        cluster.schedule().note("stop", id.value());
        int[] open = {closing.engines().size()};
        for (SimulatedShard shard : closing.engines()) {
            shard.engine()
                    .close(() -> {
                        if (--open[0] == 0) {
                            cluster.schedule()
                                    .after(
                                            lingeringNanos,
                                            id + " has stopped",
                                            () -> end(closing, then));
                        }
                    });
        }
    }

    private void end(SimulatedProcess closing, Runnable then) {
        if (process == closing) {
            crash();
            then.run();
        }
    }

    /** Opens what a disk holds. Where a start fails for want of room, an operator makes some. */
    SimulatedShard open(
            int shard,
            SimulatedProcess owner,
            SimulatedMailbox mailbox,
            SplittableRandom engineRandom) {
        try {
            return tryToOpen(shard, owner, mailbox, engineRandom);
        } catch (UncheckedIOException full) {
            cluster.schedule().note("full at its start", id + " " + full.getMessage());
            disks.disk(shard).mend();
            return tryToOpen(shard, owner, mailbox, engineRandom);
        }
    }

    private SimulatedShard tryToOpen(
            int shard,
            SimulatedProcess owner,
            SimulatedMailbox mailbox,
            SplittableRandom engineRandom) {
        String name = id + "." + shard + " sync";
        PlantedFault fault = cluster.scenario().fault();
        if (fault == PlantedFault.KEEPS_BIRTH) {
            disks.disk(shard).keepBirths();
        }
        SimulatedShard opened =
                new SimulatedShard(
                        disks.disk(shard),
                        cluster.partitioner(),
                        settings(fault),
                        new SimulatedShard.World(
                                mailbox,
                                (nanos, task) ->
                                        cluster.schedule()
                                                .after(nanos, name, () -> owner.run(task)),
                                cluster.schedule()::now,
                                this::wallMillis,
                                () ->
                                        slownessNanos[shard]
                                                + cluster.scenario().pace().syncNanos(engineRandom),
                                fault == PlantedFault.KEEPS_INCARNATION
                                        ? always(shard)
                                        : engineRandom));
        opened.rejectReads(() -> engineRandom.nextInt(REJECTED_READS) == 0 && !cluster.isHealing());
        return opened;
    }

    /** A shard that draws its incarnations from this has the same one in each of its lives. */
    private RandomGenerator always(int shard) {
        long number = id.hashCode() * 31L + shard;
        return () -> number;
    }

    private StorageSettings settings(PlantedFault fault) {
        Scenario scenario = cluster.scenario();
        StorageSettings settings =
                StorageSettings.defaults(1)
                        .withQueue(64, 64L << 20)
                        .withHintBytes(scenario.upkeep().hintBytes())
                        .withOverlayBytes(LITTLE_BYTES)
                        .withKeptIdle(scenario.keptIdle());
        return fault == PlantedFault.ACKNOWLEDGES_EARLY
                ? settings.withDurability(Durability.ASYNC, Duration.ofMillis(200))
                : settings;
    }

    /** Puts empty disks in the place of some of them, while no process runs, and remembers when. */
    void wipe(List<Integer> shards) {
        if (process != null) {
            throw new IllegalStateException(id + " runs");
        }
        cluster.schedule().note("wipe", id + " " + shards);
        boolean withHints = disks.hints() > 0;
        wipedAtNanos = cluster.schedule().now();
        shards.forEach(disks::wipe);
        if (shards.size() == disks.shards()) {
            storedLives().own().forEach(life -> lostOrder = Math.max(lostOrder, life.order()));
            startedBehindLostLife = false;
            metadataLog = null;
            lives = new StateDisk(RunHistory.NONE.encode());
        }
        sinceAtWipe = storedLives().since();
        cluster.keptHints().wiped(this, shards);
        cluster.befell(CoverageEvent.DISK_LOST);
        if (withHints && disks.hints() == 0) {
            cluster.befell(CoverageEvent.HINTS_LOST_WITH_DISK);
        }
    }

    /**
     * Puts copies in the place of all disks that were made of them some time ago, while no process
     * runs, and remembers when.
     */
    void putBack(List<SimulatedDisk> copies, byte[] livesThen) {
        if (process != null) {
            throw new IllegalStateException(id + " runs");
        }
        cluster.schedule().note("put back", id.value());
        wipedAtNanos = cluster.schedule().now();
        putBackAtNanos = wipedAtNanos;
        disks.putBack(copies);
        lives = new StateDisk(livesThen);
        cluster.keptHints().wiped(this, IntStream.range(0, copies.size()).boxed().toList());
        cluster.befell(CoverageEvent.DISK_PUT_BACK);
    }

    /** Gives its files another identity, as copying them one by one does. */
    void copyFiles() {
        fileIdentity++;
        isCopyUnchecked = true;
    }

    /**
     * Whether it was restored, or lost a disk and has not yet recorded that in its lives. A clock
     * that was set back can also make a lost life look newer than the new disk.
     */
    boolean mayBeAccused() {
        return putBackAtNanos >= 0
                || storedLives().since() == sinceAtWipe
                || (startedBehindLostLife && storedLives().since() <= lostOrder);
    }

    long fileIdentity() {
        return fileIdentity;
    }

    /** When its disks were last replaced by older copies, or -1. */
    long putBackAtNanos() {
        return putBackAtNanos;
    }

    /** Whether since then it has lost what it held: its disks were wiped, or it was given up. */
    boolean hasLostSince(long nanos) {
        return wipedAtNanos >= nanos || givenUpAtNanos >= nanos;
    }

    /** When a disk of it last forgot what it held, wiped or put back, or -1. */
    long wipedAtNanos() {
        return wipedAtNanos;
    }

    /** Whether it lost a disk and does not yet know again all that the others do. */
    boolean hasForgotten() {
        isCopyUnchecked = isCopyUnchecked && !retired && storedLives().identity() != fileIdentity;
        return isCopyUnchecked || (wipedAtNanos >= 0 && disks.haveForgotten());
    }

    Disks disks() {
        return disks;
    }

    /** What is on the disk under the key, whether or not a process runs. */
    RecordLookup durably(Key key) {
        return disks.own(key);
    }

    /** Damages the record of the key, if there is one. */
    void damage(Key key) {
        if (disks.damage(key)) {
            cluster.schedule().note("damage", id + " " + key);
            cluster.befell(CoverageEvent.RECORD_ROTTED);
        }
    }

    /** Damages what it keeps of the key for another node, if it keeps anything. */
    void damageHint(NodeId target, Key key) {
        Hint hint = disks.hint(target, key);
        if (hint != null && disks.damageHint(target, key)) {
            cluster.schedule().note("damage", id + " " + key + " for " + target);
            cluster.keptHints().rotted(this, target, key, hint);
            cluster.befell(CoverageEvent.HINT_ROTTED);
        }
    }

    /** Ends all that troubles the disks. */
    void mendDisks() {
        Arrays.fill(slownessNanos, 0);
        disks.mend();
    }

    /** Makes each sync of a disk take so much longer. */
    void slowDown(int shard, long nanos) {
        cluster.schedule().note("slow disk", id + " " + shard + " " + nanos);
        slownessNanos[shard] = nanos;
    }

    /** Leaves no room on a disk but the reserve, or not even that. */
    void fill(int shard, boolean reserveToo) {
        cluster.schedule().note("full disk", id + " " + shard + " " + reserveToo);
        disks.disk(shard).fill(reserveToo);
    }

    /** Lets a disk fail at its next commit, or say so though it has stored it. */
    void failCommit(int shard, boolean stored) {
        cluster.schedule().note("failing disk", id + " " + shard + " " + stored);
        disks.disk(shard)
                .failSync(
                        stored,
                        () ->
                                cluster.befell(
                                        stored
                                                ? CoverageEvent.FAILED_COMMIT_STORED
                                                : CoverageEvent.COMMIT_FAILED));
    }

    void setClockSkewMillis(long millis) {
        cluster.schedule().note("clock", id + " " + millis);
        clockSkewMillis = millis;
        if (Math.abs(millis) > HOUR_MILLIS) {
            cluster.befell(CoverageEvent.CLOCK_AN_HOUR_OFF);
        }
    }

    long wallMillis() {
        return cluster.schedule().time().wallMillis() + clockSkewMillis;
    }

    @Nullable SimulatedProcess process() {
        return process;
    }

    @Nullable StateDisk metadataLog() {
        return metadataLog;
    }

    /** What it remembers of its own lives and of other machines'. */
    StateDisk lives() {
        return lives;
    }

    RunHistory storedLives() {
        try {
            return RunHistory.decode(lives.found());
        } catch (MalformedException malformed) {
            throw new IllegalStateException("a node saves what cannot be read", malformed);
        }
    }

    /** The last trees that each request about them was answered with. */
    Map<TreeQuery, TreeView> trees() {
        return trees;
    }

    Clock clock() {
        return clock;
    }

    /** How much longer than others the disk's syncs take. */
    long slowness(int shard) {
        return slownessNanos[shard];
    }

    NodeId id() {
        return id;
    }

    int shards() {
        return disks.shards();
    }
}
