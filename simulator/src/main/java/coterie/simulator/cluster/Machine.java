package coterie.simulator.cluster;

import coterie.replication.strong.rollback.RunHistory;
import coterie.replication.testkit.ClockDrift;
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
    private static final long MEMTABLE_BYTES = 16_000;

    /** One of so many scans finds the shard too busy. */
    private static final int REJECTED_READ_ONE_IN = 200;

    private final SimulatedCluster cluster;
    private final NodeId id;
    private final Disks disks;
    private final long[] extraSyncNanos;
    private final SplittableRandom random;
    private final ClockDrift clock;
    private final Map<TreeQuery, TreeView> lastTreeViews = new HashMap<>();
    private @Nullable StateDisk metadataLogDisk;
    private StateDisk runHistoryDisk = new StateDisk(RunHistory.NONE.encode());
    private @Nullable SimulatedProcess process;
    private boolean retired;
    private boolean declaredDead;
    private long clockSkewMillis;
    private boolean stopping;
    private long wipedOrRestoredAtNanos = -1;
    private long declaredDeadAtNanos = -1;
    private long restoredAtNanos = -1;

    /** The greatest order of a life that was lost with a disk. */
    private long maxWipedRunOrder = -1;

    private boolean startedWithClockBehindWipedRun;
    private long fileIdentity = 1;
    private long minCheckedOrderAtWipe = -1;
    private boolean isRollbackCheckPending;

    /**
     * @param clock by which its processes live
     */
    Machine(
            SimulatedCluster cluster,
            NodeId id,
            int shards,
            SplittableRandom random,
            ClockDrift clock) {
        this.cluster = cluster;
        this.id = id;
        this.random = random;
        this.clock = clock;
        this.extraSyncNanos = new long[shards];
        this.disks = new Disks(cluster.partitioner(), shards);
    }

    /** Its processes keep here from now on what they agree on. */
    void setMetadataLogDisk(StateDisk disk) {
        metadataLogDisk = disk;
    }

    /** Starts a process, unless one runs, or the machine is out of use. */
    void start() {
        startedWithClockBehindWipedRun |= wallMillis() <= maxWipedRunOrder;
        if (process == null && !retired && needsToJoin()) {
            cluster.joinSimulator().joinWithRetries(this);
        } else if (process == null && !retired) {
            cluster.scheduler().trace("start", id.value());
            cluster.hintChecker().checkStoredHints(this);
            stopping = false;
            SimulatedProcess newProcess = new SimulatedProcess(cluster, this, random.split());
            process = newProcess;
            newProcess.start();
        }
    }

    /** Whether it knows nothing of what the cluster agrees on, and has to be let in first. */
    private boolean needsToJoin() {
        return metadataLogDisk == null && cluster.scenario().churn().hasMetadataLog();
    }

    /** Whether it has an acceptor of that incarnation. */
    boolean canVoteAs(long incarnation) {
        return !retired
                && metadataLogDisk != null
                && cluster.logProtocol().decode(metadataLogDisk.read()).incarnation()
                        == incarnation;
    }

    /** Ends the process at once; what its disks had not synced is lost. */
    void crash() {
        SimulatedProcess crashedProcess = process;
        if (crashedProcess != null) {
            cluster.scheduler().trace("crash", id.value());
            if (disks.hintCount() > 0) {
                cluster.recordCoverage(CoverageEvent.CRASHED_WITH_HINTS);
            }
            process = null;
            crashedProcess.die();
            runHistoryDisk.crash(random);
            if (metadataLogDisk != null) {
                metadataLogDisk.crash(random);
            }
        }
    }

    /** Is held for dead, and will be removed: whatever it still says counts for nothing. */
    void declareDead() {
        declaredDead = true;
        declaredDeadAtNanos = cluster.scheduler().now();
        retire();
    }

    boolean isDeclaredDead() {
        return declaredDead;
    }

    /** Goes out of use, with all that it holds. */
    void retire() {
        if (!retired) {
            cluster.scheduler().trace("retire", id.value());
            crash();
            retired = true;
            cluster.hintChecker().onMachineRetired(this);
        }
    }

    /** Comes into use again, though it was given up, with all that it held then. */
    void reactivate() {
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
    void stopCleanly(long exitDelayNanos, Runnable onStopped) {
        SimulatedProcess stoppingProcess = process;
        if (stoppingProcess == null || stopping) {
            return;
        }
        stopping = true;
        cluster.scheduler().trace("stop", id.value());
        int[] openShards = {stoppingProcess.shards().size()};
        for (SimulatedShard shard : stoppingProcess.shards()) {
            shard.engine()
                    .close(() -> {
                        if (--openShards[0] == 0) {
                            cluster.scheduler()
                                    .after(
                                            exitDelayNanos,
                                            id + " has stopped",
                                            () -> finishStop(stoppingProcess, onStopped));
                        }
                    });
        }
    }

    private void finishStop(SimulatedProcess stoppingProcess, Runnable onStopped) {
        if (process == stoppingProcess) {
            crash();
            onStopped.run();
        }
    }

    /** Opens what a disk holds. Where a start fails for want of room, an operator makes some. */
    SimulatedShard openShard(
            int shard,
            SimulatedProcess owner,
            SimulatedMailbox mailbox,
            SplittableRandom engineRandom) {
        try {
            return tryToOpenShard(shard, owner, mailbox, engineRandom);
        } catch (UncheckedIOException diskFull) {
            cluster.scheduler().trace("full at its start", id + " " + diskFull.getMessage());
            disks.disk(shard).clearFaults();
            return tryToOpenShard(shard, owner, mailbox, engineRandom);
        }
    }

    private SimulatedShard tryToOpenShard(
            int shard,
            SimulatedProcess owner,
            SimulatedMailbox mailbox,
            SplittableRandom engineRandom) {
        String name = id + "." + shard + " sync";
        PlantedFault fault = cluster.scenario().fault();
        if (fault == PlantedFault.KEEPS_BIRTH) {
            disks.disk(shard).keepActorOfCorruptRecords();
        }
        SimulatedShard opened =
                new SimulatedShard(
                        disks.disk(shard),
                        cluster.partitioner(),
                        settings(fault),
                        new SimulatedShard.ShardEnvironment(
                                mailbox,
                                (nanos, task) ->
                                        cluster.scheduler()
                                                .after(nanos, name, () -> owner.runIfAlive(task)),
                                cluster.scheduler()::now,
                                this::wallMillis,
                                () ->
                                        extraSyncNanos[shard]
                                                + cluster.scenario()
                                                        .latency()
                                                        .syncNanos(engineRandom),
                                fault == PlantedFault.KEEPS_INCARNATION
                                        ? constantRandom(shard)
                                        : engineRandom));
        opened.rejectReads(
                () -> engineRandom.nextInt(REJECTED_READ_ONE_IN) == 0 && !cluster.isHealing());
        return opened;
    }

    /** A shard that draws its incarnations from this has the same one in each of its lives. */
    private RandomGenerator constantRandom(int shard) {
        long number = id.hashCode() * 31L + shard;
        return () -> number;
    }

    private StorageSettings settings(PlantedFault fault) {
        Scenario scenario = cluster.scenario();
        StorageSettings settings =
                StorageSettings.defaults(1)
                        .withQueue(64, 64L << 20)
                        .withMaxHintBytes(scenario.repairConfig().maxHintBytes())
                        .withMemtableBytes(MEMTABLE_BYTES)
                        .withMaxPrunableEntries(scenario.maxPrunableContextEntries());
        return fault == PlantedFault.ACKNOWLEDGES_EARLY
                ? settings.withDurability(Durability.ASYNC, Duration.ofMillis(200))
                : settings;
    }

    /** Puts empty disks in the place of some of them, while no process runs, and remembers when. */
    void wipe(List<Integer> shards) {
        if (process != null) {
            throw new IllegalStateException(id + " runs");
        }
        cluster.scheduler().trace("wipe", id + " " + shards);
        boolean hadHints = disks.hintCount() > 0;
        wipedOrRestoredAtNanos = cluster.scheduler().now();
        shards.forEach(disks::wipe);
        if (shards.size() == disks.shardCount()) {
            storedRunHistory()
                    .localRuns()
                    .forEach(run -> maxWipedRunOrder = Math.max(maxWipedRunOrder, run.runOrder()));
            startedWithClockBehindWipedRun = false;
            metadataLogDisk = null;
            runHistoryDisk = new StateDisk(RunHistory.NONE.encode());
        }
        minCheckedOrderAtWipe = storedRunHistory().minCheckedOrder();
        cluster.hintChecker().onDisksWiped(this, shards);
        cluster.recordCoverage(CoverageEvent.DISK_LOST);
        if (hadHints && disks.hintCount() == 0) {
            cluster.recordCoverage(CoverageEvent.HINTS_LOST_WITH_DISK);
        }
    }

    /**
     * Puts copies in the place of all disks that were made of them some time ago, while no process
     * runs, and remembers when.
     */
    void restore(List<SimulatedDisk> copies, byte[] encodedRunHistory) {
        if (process != null) {
            throw new IllegalStateException(id + " runs");
        }
        cluster.scheduler().trace("put back", id.value());
        wipedOrRestoredAtNanos = cluster.scheduler().now();
        restoredAtNanos = wipedOrRestoredAtNanos;
        disks.restore(copies);
        runHistoryDisk = new StateDisk(encodedRunHistory);
        cluster.hintChecker()
                .onDisksWiped(this, IntStream.range(0, copies.size()).boxed().toList());
        cluster.recordCoverage(CoverageEvent.DISK_ROLLED_BACK);
    }

    /** Gives its files another identity, as copying them one by one does. */
    void changeFileIdentity() {
        fileIdentity++;
        isRollbackCheckPending = true;
    }

    /**
     * Whether it was restored, or lost a disk and has not yet recorded that in its lives. A clock
     * that was set back can also make a lost life look newer than the new disk.
     */
    boolean canAppearRolledBack() {
        return restoredAtNanos >= 0
                || storedRunHistory().minCheckedOrder() == minCheckedOrderAtWipe
                || (startedWithClockBehindWipedRun
                        && storedRunHistory().minCheckedOrder() <= maxWipedRunOrder);
    }

    long fileIdentity() {
        return fileIdentity;
    }

    /** When its disks were last replaced by older copies, or -1. */
    long restoredAtNanos() {
        return restoredAtNanos;
    }

    /** Whether since then it has lost what it held: its disks were wiped, or it was given up. */
    boolean hasLostDataSince(long nanos) {
        return wipedOrRestoredAtNanos >= nanos || declaredDeadAtNanos >= nanos;
    }

    /** When a disk of it last forgot what it held, wiped or put back, or -1. */
    long wipedOrRestoredAtNanos() {
        return wipedOrRestoredAtNanos;
    }

    /** Whether it lost a disk and does not yet know again all that the others do. */
    boolean isRecovering() {
        isRollbackCheckPending =
                isRollbackCheckPending
                        && !retired
                        && storedRunHistory().fileIdentity() != fileIdentity;
        return isRollbackCheckPending || (wipedOrRestoredAtNanos >= 0 && disks.needRecovery());
    }

    Disks disks() {
        return disks;
    }

    /** What is on the disk under the key, whether or not a process runs. */
    RecordLookup durableRecord(Key key) {
        return disks.readRecord(key);
    }

    /** Damages the record of the key, if there is one. */
    void corruptRecord(Key key) {
        if (disks.corruptRecord(key)) {
            cluster.scheduler().trace("damage", id + " " + key);
            cluster.recordCoverage(CoverageEvent.RECORD_CORRUPTED);
        }
    }

    /** Damages what it keeps of the key for another node, if it keeps anything. */
    void corruptHint(NodeId target, Key key) {
        Hint hint = disks.hint(target, key);
        if (hint != null && disks.corruptHint(target, key)) {
            cluster.scheduler().trace("damage", id + " " + key + " for " + target);
            cluster.hintChecker().onHintCorrupted(this, target, key, hint);
            cluster.recordCoverage(CoverageEvent.HINT_CORRUPTED);
        }
    }

    /** Ends all that troubles the disks. */
    void clearDiskFaults() {
        Arrays.fill(extraSyncNanos, 0);
        disks.clearFaults();
    }

    /** Makes each sync of a disk take so much longer. */
    void slowDownDisk(int shard, long nanos) {
        cluster.scheduler().trace("slow disk", id + " " + shard + " " + nanos);
        extraSyncNanos[shard] = nanos;
    }

    /** Leaves no room on a disk but the reserve, or not even that. */
    void fillDisk(int shard, boolean includingReserve) {
        cluster.scheduler().trace("full disk", id + " " + shard + " " + includingReserve);
        disks.disk(shard).fill(includingReserve);
    }

    /** Lets a disk fail at its next commit, or say so though it has stored it. */
    void failNextCommit(int shard, boolean stored) {
        cluster.scheduler().trace("failing disk", id + " " + shard + " " + stored);
        disks.disk(shard)
                .failSync(
                        stored,
                        () ->
                                cluster.recordCoverage(
                                        stored
                                                ? CoverageEvent.FAILED_COMMIT_STORED
                                                : CoverageEvent.COMMIT_FAILED));
    }

    void setClockSkewMillis(long millis) {
        cluster.scheduler().trace("clock", id + " " + millis);
        clockSkewMillis = millis;
        if (Math.abs(millis) > HOUR_MILLIS) {
            cluster.recordCoverage(CoverageEvent.CLOCK_AN_HOUR_OFF);
        }
    }

    long wallMillis() {
        return cluster.scheduler().time().wallMillis() + clockSkewMillis;
    }

    @Nullable SimulatedProcess process() {
        return process;
    }

    @Nullable StateDisk metadataLogDisk() {
        return metadataLogDisk;
    }

    /** What it remembers of its own lives and of other machines'. */
    StateDisk runHistoryDisk() {
        return runHistoryDisk;
    }

    RunHistory storedRunHistory() {
        try {
            return RunHistory.decode(runHistoryDisk.read());
        } catch (MalformedException malformed) {
            throw new IllegalStateException("a node saves what cannot be read", malformed);
        }
    }

    /** The last trees that each request about them was answered with. */
    Map<TreeQuery, TreeView> lastTreeViews() {
        return lastTreeViews;
    }

    ClockDrift clock() {
        return clock;
    }

    /** How much longer than others the disk's syncs take. */
    long extraSyncNanos(int shard) {
        return extraSyncNanos[shard];
    }

    NodeId id() {
        return id;
    }

    int shardCount() {
        return disks.shardCount();
    }
}
