package coterie.simulator.cluster;

import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.MemberDirectories.Registration;
import coterie.cluster.testkit.ClockDrift;
import coterie.features.strong.StrongShard;
import coterie.features.strong.replica.RegisterDigests;
import coterie.replication.rollback.RunHistory;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.check.KeyHistory;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.Salvage;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.Hint;
import coterie.storage.row.RecordLookup;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A simulated machine. Its disks persist across the processes that run on it, one at a time. */
public final class Machine {

    private static final long HOUR_MILLIS = 3_600_000;

    /** Small, so that even short runs flush the memtable. */
    private static final long MEMTABLE_BYTES = 16_000;

    /** One in this many scans is rejected as if the shard were overloaded. */
    private static final int REJECTED_READ_ONE_IN = 200;

    private final SimulatedCluster cluster;
    private final NodeId id;
    private final Disks disks;
    private final SplittableRandom random;
    private final ClockDrift clock;
    private final Map<TreeQuery, TreeView> lastTreeViews = new HashMap<>();
    private @Nullable StateDisk metadataLogDisk;
    private StateDisk runHistoryDisk = new StateDisk(RunHistory.NONE.encode());
    private StateDisk removalDisk = new StateDisk(new byte[0]);
    private @Nullable SimulatedProcess process;
    private @Nullable Machine predecessor;
    private boolean retired;
    private boolean declaredDead;
    private long clockSkewMillis;
    private boolean stopping;
    private long wipedOrRestoredAtNanos = -1;
    private long declaredDeadAtNanos = -1;
    private long restoredAtNanos = -1;

    /**
     * The highest {@code order} (the value by which process runs are sorted in time) in any run
     * history that a wipe erased, or -1.
     */
    private long maxWipedRunOrder = -1;

    private boolean startedWithClockBehindWipedRun;
    private long fileIdentity = 1;
    private long directoryId = 1;
    private long minCheckedOrderAtWipe = -1;
    private boolean isRollbackCheckPending;
    private boolean isReadmitted;
    private boolean isTakingOver;
    private boolean acceptsOldCopy;
    private boolean isRefusedForMissedPurge;

    /** As a real node does, it scrubs at each start after a salvage, until a pass has ended. */
    private boolean needsScrub;

    /**
     * @param clock the monotonic clock of the machine's processes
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
        this.disks = new Disks(cluster.partitioner(), shards);
    }

    public void setMetadataLogDisk(StateDisk disk) {
        metadataLogDisk = disk;
    }

    /** Starts a process, unless one is running or the machine is retired. */
    public void start() {
        if (predecessor != null && (predecessor.process != null || predecessor.retired)) {
            predecessor.crash();
            cluster.metadataChecker().resetProgress(id);
        }
        startedWithClockBehindWipedRun |= wallMillis() <= maxWipedRunOrder;
        if (process == null && !retired && needsToJoin()) {
            cluster.joinSimulator().joinWithRetries(this);
        } else if (process == null && !retired) {
            cluster.scheduler().trace("start", id.value());
            cluster.hintChecker().checkStoredHints(this);
            stopping = false;
            isRefusedForMissedPurge = false;
            SimulatedProcess newProcess = new SimulatedProcess(cluster, this, random.split());
            process = newProcess;
            newProcess.start();
            if (needsScrub) {
                newProcess.node().repair().startScrub(() -> {});
            }
        }
    }

    /** Whether the machine has no cluster metadata, and must join before it can start. */
    private boolean needsToJoin() {
        return metadataLogDisk == null && cluster.scenario().churn().hasConsensus();
    }

    /** Whether the machine is in use and has an acceptor with this incarnation. */
    boolean canVoteAs(long incarnation) {
        return !retired
                && metadataLogDisk != null
                && cluster.logProtocol().decode(metadataLogDisk.read()).incarnation()
                        == incarnation;
    }

    /** Kills the process. Unsynced writes are lost. */
    public void crash() {
        var _ = hasTakenOver();
        SimulatedProcess crashedProcess = process;
        if (crashedProcess != null) {
            cluster.scheduler().trace("crash", id.value());
            if (disks.hintCount() > 0) {
                cluster.recordCoverage(CoverageEvent.CRASHED_WITH_HINTS);
            }
            process = null;
            needsScrub = needsScrub && crashedProcess.node().repair().scrubStatus().passes() == 0;
            crashedProcess.die();
            runHistoryDisk.crash(random);
            if (metadataLogDisk != null) {
                metadataLogDisk.crash(random);
            }
        }
    }

    /**
     * Declares the machine dead before its removal from the ring. Clients no longer use it, and its
     * data counts as lost.
     */
    public void declareDead() {
        declaredDead = true;
        declaredDeadAtNanos = cluster.scheduler().now();
        retire();
    }

    boolean isDeclaredDead() {
        return declaredDead;
    }

    /** Takes the machine and its data out of use. */
    public void retire() {
        if (!retired) {
            cluster.scheduler().trace("retire", id.value());
            crash();
            retired = true;
            cluster.hintChecker().onMachineRetired(this);
        }
    }

    /** Starts a retired machine again with its old data, even if it was declared dead. */
    public void reactivate() {
        retired = false;
        start();
    }

    /** The restored files are those of a replaced directory, which an operator lets return. */
    public void readmit() {
        isReadmitted = true;
    }

    /** False from the replacement of a disk until the node knows that its takeover is recorded. */
    public boolean hasTakenOver() {
        isTakingOver &=
                process == null
                        || process.node().metadata().directories().currentOf(id) != directoryId;
        return !isTakingOver;
    }

    boolean isReadmitted() {
        return isReadmitted;
    }

    /** Whether its starts overrule a refusal of the directory as outdated. */
    public void setAcceptsOldCopy(boolean accepts) {
        acceptsOldCopy = accepts;
    }

    long acceptedCopyId() {
        return acceptsOldCopy ? storedRunHistory().copyId() : 0;
    }

    void onRefusedForMissedPurge() {
        isRefusedForMissedPurge = true;
    }

    /** Whether its latest process was refused because it could bring deleted keys back. */
    boolean isRefusedForMissedPurge() {
        return isRefusedForMissedPurge;
    }

    public DirectoryId directoryId() {
        return new DirectoryId(directoryId, true);
    }

    public boolean isRetired() {
        return retired;
    }

    /**
     * Closes the process's storage, which marks it as cleanly shut down, and ends the process some
     * time later.
     *
     * @param drains whether the node first tells its peers, and finishes its requests
     */
    public void stopCleanly(boolean drains, long exitDelayNanos, Runnable onStopped) {
        SimulatedProcess stoppingProcess = process;
        if (stoppingProcess == null || stopping) {
            return;
        }
        stopping = true;
        cluster.scheduler().trace("stop", id.value());
        Runnable close = () -> closeStorage(stoppingProcess, exitDelayNanos, onStopped);
        if (drains) {
            stoppingProcess.node().beginStop(close);
        } else {
            close.run();
        }
    }

    private void closeStorage(
            SimulatedProcess stoppingProcess, long exitDelayNanos, Runnable onStopped) {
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

    /**
     * Opens a shard. If that fails because the disk is full, frees space as an operator would, and
     * retries.
     */
    SimulatedShard openShard(
            int shard,
            SimulatedProcess owner,
            SimulatedMailbox mailbox,
            SplittableRandom engineRandom) {
        try {
            return tryToOpenShard(shard, owner, mailbox, engineRandom);
        } catch (UncheckedIOException diskFull) {
            cluster.scheduler().trace("disk full at start-up", id + " " + diskFull.getMessage());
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
                                () -> cluster.scenario().latency().syncNanos(engineRandom),
                                fault == PlantedFault.KEEPS_INCARNATION
                                        ? constantRandom(shard)
                                        : engineRandom));
        opened.rejectReads(
                () -> engineRandom.nextInt(REJECTED_READ_ONE_IN) == 0 && !cluster.isHealing());
        return opened;
    }

    /** Makes the shard draw the same incarnation at every start. */
    private RandomGenerator constantRandom(int shard) {
        long number = id.hashCode() * 31L + shard;
        return () -> number;
    }

    private StorageSettings settings(PlantedFault fault) {
        Scenario scenario = cluster.scenario();
        StorageSettings settings =
                StorageSettings.defaults(1)
                        .withQueue(cluster.maxQueuedUpdates(), 64L << 20)
                        .withMaxHintBytes(scenario.repairConfig().maxHintBytes())
                        .withMemtableBytes(MEMTABLE_BYTES)
                        .withRegisterDigester(RegisterDigests.DIGESTER)
                        .withMaxPrunableEntries(scenario.maxPrunableContextEntries());
        return fault == PlantedFault.ACKNOWLEDGES_EARLY
                ? settings.withDurability(Durability.ASYNC, Duration.ofMillis(200))
                : settings;
    }

    /** Replaces the disks of these shards with empty ones. The process must not be running. */
    public void wipe(List<Integer> shards) {
        if (process != null) {
            throw new IllegalStateException(id + " is still running");
        }
        cluster.scheduler().trace("wipe", id + " " + shards);
        boolean hadHints = disks.hintCount() > 0;
        wipedOrRestoredAtNanos = cluster.scheduler().now();
        if (shards.size() == disks.shardCount() && metadataLogDisk != null) {
            keepAsPredecessor();
            isTakingOver = true;
        }
        shards.forEach(disks::wipe);
        if (shards.size() == disks.shardCount()) {
            storedRunHistory()
                    .localRuns()
                    .forEach(run -> maxWipedRunOrder = Math.max(maxWipedRunOrder, run.runOrder()));
            startedWithClockBehindWipedRun = false;
            directoryId++;
            isReadmitted = false;
            metadataLogDisk = null;
            removalDisk = new StateDisk(new byte[0]);
            runHistoryDisk = new StateDisk(RunHistory.NONE.encode());
        }
        minCheckedOrderAtWipe = storedRunHistory().minCheckedOrder();
        cluster.hintChecker().onDisksWiped(this, shards);
        cluster.recordCoverage(CoverageEvent.DISK_LOST);
        if (hadHints && disks.hintCount() == 0) {
            cluster.recordCoverage(CoverageEvent.HINTS_LOST_WITH_DISK);
        }
    }

    private void keepAsPredecessor() {
        if (predecessor != null) {
            predecessor.crash();
        }
        Machine old = new Machine(cluster, id, shardCount(), random, clock);
        old.disks.restore(IntStream.range(0, shardCount()).mapToObj(disks::disk).toList());
        old.metadataLogDisk = metadataLogDisk;
        old.runHistoryDisk = runHistoryDisk;
        old.directoryId = directoryId;
        old.fileIdentity = fileIdentity;
        predecessor = old;
    }

    /** The machine with the last data directory that was replaced, or null. */
    @Nullable Machine predecessor() {
        return predecessor;
    }

    /** Kills the process, and runs the predecessor at its address until the next start. */
    void startPredecessor() {
        crash();
        cluster.metadataChecker().resetProgress(id);
        Objects.requireNonNull(predecessor).reactivate();
    }

    /** The process that peers reach at this machine's address. */
    @Nullable SimulatedProcess listeningProcess() {
        return process == null && predecessor != null ? predecessor.process : process;
    }

    /** Removes a shard's files, but not the node's. The process must not be running. */
    void loseShardDirectory(int shard) {
        disks.wipe(shard);
        disks.disk(shard).setHasRunBefore();
        minCheckedOrderAtWipe = storedRunHistory().minCheckedOrder();
    }

    /** Salvages a damaged shard. The process must not be running. */
    Salvage.Result salvage(int shard) {
        try {
            Salvage.Result result =
                    disks.disk(shard)
                            .salvage(
                                    new Salvage.Shard(
                                            cluster.partitioner(),
                                            disks.partitionsOf(shard),
                                            settings(PlantedFault.NONE),
                                            true,
                                            StrongShard::expiryOfRegister,
                                            wallMillis(),
                                            random,
                                            false));
            disks.disk(shard).checkRecovered();
            needsScrub = true;
            cluster.purges().onSalvage();
            return result;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces all disks with older copies. The process must not be running. */
    public void restore(List<SimulatedDisk> copies, byte[] encodedRunHistory) {
        if (process != null) {
            throw new IllegalStateException(id + " is still running");
        }
        cluster.scheduler().trace("restore", id.value());
        wipedOrRestoredAtNanos = cluster.scheduler().now();
        restoredAtNanos = wipedOrRestoredAtNanos;
        disks.restore(copies);
        runHistoryDisk = new StateDisk(encodedRunHistory);
        cluster.hintChecker()
                .onDisksWiped(this, IntStream.range(0, copies.size()).boxed().toList());
        cluster.recordCoverage(CoverageEvent.DISK_ROLLED_BACK);
    }

    /** Changes the identity of the machine's files, as a file-by-file copy does. */
    public void changeFileIdentity() {
        fileIdentity++;
        isRollbackCheckPending = true;
    }

    /**
     * Whether the node may legitimately report a rollback: the machine was restored, runs its
     * predecessor, or lost a disk and has not yet recorded that in its run history. A clock that
     * was set back can also make a process run from before a wipe look newer than the current one.
     */
    boolean canAppearRolledBack() {
        return restoredAtNanos >= 0
                || (predecessor != null && predecessor.process != null)
                || hasReplacedDirectoryRunAgain()
                || storedRunHistory().minCheckedOrder() == minCheckedOrderAtWipe
                || (startedWithClockBehindWipedRun
                        && storedRunHistory().minCheckedOrder() <= maxWipedRunOrder);
    }

    /**
     * A recorded directory that only meets members which have missed its replacement serves with
     * them. This directory then really lacks that run.
     */
    private boolean hasReplacedDirectoryRunAgain() {
        Registration takeover =
                predecessor == null
                        ? null
                        : cluster.metadataChecker()
                                .latestMetadata()
                                .directories()
                                .lastTakeoverOf(id);
        if (predecessor == null
                || takeover == null
                || !takeover.replaced().contains(predecessor.directoryId)) {
            return false;
        }
        return predecessor.storedRunHistory().localRuns().stream()
                .filter(run -> run.runOrder() > takeover.sinceMillis())
                .anyMatch(run ->
                        cluster.machines().stream()
                                .anyMatch(peer ->
                                        peer.storedRunHistory().latestRunOf(id).id() == run.id()));
    }

    long fileIdentity() {
        return fileIdentity;
    }

    /** When its disks were last replaced by older copies, or -1. */
    public long restoredAtNanos() {
        return restoredAtNanos;
    }

    /** Whether the machine was wiped, restored or declared dead at or after the given time. */
    public boolean hasLostDataSince(long nanos) {
        return wipedOrRestoredAtNanos >= nanos || declaredDeadAtNanos >= nanos;
    }

    /** When a disk was last wiped or restored, or -1. */
    long wipedOrRestoredAtNanos() {
        return wipedOrRestoredAtNanos;
    }

    /**
     * Whether the machine lost data that has not been repaired yet, or still awaits its rollback
     * check.
     */
    public boolean isRecovering() {
        return awaitsRollbackCheck() || (wipedOrRestoredAtNanos >= 0 && disks.needRecovery());
    }

    public boolean awaitsRollbackCheck() {
        isRollbackCheckPending =
                isRollbackCheckPending
                        && !retired
                        && storedRunHistory().fileIdentity() != fileIdentity;
        return isRollbackCheckPending;
    }

    public Disks disks() {
        return disks;
    }

    /** Reads the key's record from disk, whether or not a process is running. */
    public RecordLookup durableRecord(Key key) {
        return disks.readRecord(key);
    }

    /** The writes that the key's record and hints on this machine contain or supersede. */
    public BitSet storedWrites(Key key) {
        KeyHistory history = cluster.history(key);
        BitSet writes = new BitSet();
        writes.or(history.writesCoveredBy(durableRecord(key).siblings().context()));
        for (NodeId target : cluster.nodesIncludingRetired()) {
            Hint hint = disks.hint(target, key);
            if (hint != null) {
                writes.or(history.writesCoveredBy(hint.record().siblings().context()));
            }
        }
        return writes;
    }

    /** Does nothing if the record does not exist. */
    public void corruptRecord(Key key) {
        if (disks.corruptRecord(key)) {
            cluster.scheduler().trace("corrupt", id + " " + key);
            cluster.recordCoverage(CoverageEvent.RECORD_CORRUPTED);
            cluster.recordCorruption(key);
        }
    }

    /** Does nothing if there is no readable hint. */
    public void corruptHint(NodeId target, Key key) {
        Hint hint = disks.hint(target, key);
        if (hint != null && disks.corruptHint(target, key)) {
            cluster.scheduler().trace("corrupt", id + " " + key + " for " + target);
            cluster.hintChecker().onHintCorrupted(this, target, key, hint);
            cluster.recordCoverage(CoverageEvent.HINT_CORRUPTED);
        }
    }

    public void clearDiskFaults() {
        disks.clearFaults();
    }

    /** Adds this delay to every sync of the shard's disk. */
    public void slowDownDisk(int shard, long nanos) {
        cluster.scheduler().trace("slow disk", id + " " + shard + " " + nanos);
        disks.disk(shard).device().slowDown(nanos);
    }

    /** Blocks every sync of the shard's disk. The first shard's disk also holds the state files. */
    public void hangDisk(int shard) {
        cluster.scheduler().trace("hung disk", id + " " + shard);
        cluster.recordCoverage(CoverageEvent.DISK_HUNG);
        disks.disk(shard).device().hang();
    }

    /** Uses up the free space of the shard's disk, and optionally its reserve. */
    public void fillDisk(int shard, boolean includingReserve) {
        cluster.scheduler().trace("full disk", id + " " + shard + " " + includingReserve);
        disks.disk(shard).fill(includingReserve);
    }

    /**
     * Makes the disk's next commit report a failure.
     *
     * @param stored whether the commit is stored despite the failure
     */
    public void failNextCommit(int shard, boolean stored) {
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

    public void setClockSkewMillis(long millis) {
        cluster.scheduler().trace("clock", id + " " + millis);
        clockSkewMillis = millis;
        if (Math.abs(millis) > HOUR_MILLIS) {
            cluster.recordCoverage(CoverageEvent.CLOCK_AN_HOUR_OFF);
        }
    }

    long wallMillis() {
        return cluster.scheduler().time().wallMillis() + clockSkewMillis;
    }

    public @Nullable SimulatedProcess process() {
        return process;
    }

    public @Nullable StateDisk metadataLogDisk() {
        return metadataLogDisk;
    }

    /** Stores the history of the process runs of this machine and its peers. */
    public StateDisk runHistoryDisk() {
        return runHistoryDisk;
    }

    /** Empty until a peer reports the node's removal. */
    StateDisk removalDisk() {
        return removalDisk;
    }

    public RunHistory storedRunHistory() {
        try {
            return RunHistory.decode(runHistoryDisk.read());
        } catch (MalformedException malformed) {
            throw new IllegalStateException("the saved run history cannot be decoded", malformed);
        }
    }

    /**
     * The last Merkle tree view returned for each query, for {@link
     * PlantedFault#TRUSTS_STALE_TREES}.
     */
    Map<TreeQuery, TreeView> lastTreeViews() {
        return lastTreeViews;
    }

    ClockDrift clock() {
        return clock;
    }

    boolean isStopping() {
        return stopping;
    }

    public NodeId id() {
        return id;
    }

    public int shardCount() {
        return disks.shardCount();
    }
}
