package coterie.simulator.run;

import coterie.replication.rollback.RunHistory;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import coterie.simulator.cluster.StateDisk;
import coterie.storage.binary.MalformedException;
import coterie.storage.row.RecordLookup;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.update.Purge;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates restoring a machine's data directory from an old copy, taken while it ran or after a
 * clean shutdown.
 *
 * <p>After a restore, the machine continues under a new incarnation, so no dot is issued twice.
 * Every write that was acknowledged or read survives, provided that another replica stores it.
 *
 * <p>A restore can break two other guarantees. First, the rollback goes undetected if the files
 * keep their file system identity and no witness (a peer that recorded a later state) responds.
 * Reads then cannot rely on earlier quorums. Second, a copy that predates the purge of a tombstone
 * or the pruning of a context resurrects superseded values. Such a copy is never restored here, and
 * no copy is restored while a purge may be in progress.
 */
public final class DiskRollbacks {

    private final SimulatedCluster cluster;
    private final DiskWipes wipes;
    private final SplittableRandom random;
    private @Nullable Machine copiedMachine;
    private List<SimulatedDisk> diskCopies = List.of();
    private byte[] encodedRunHistory = {};
    private long copiedDirectoryId;
    private boolean hadTakenOverAtCopy;
    private boolean wasConvertedAtCopy;
    private long copiedCommitPosition;
    private Set<NodeId> membersAtCopy = Set.of();
    private @Nullable StateDisk metadataLogCopy;
    private Map<Key, BitSet> obsoleteWritesAtCopy = new TreeMap<>();

    public DiskRollbacks(SimulatedCluster cluster, DiskWipes wipes, SplittableRandom random) {
        this.cluster = cluster;
        this.wipes = wipes;
        this.random = random;
    }

    /**
     * Takes a copy if there is none, and otherwise restores the copy if that is safe. Returns the
     * restored machine, which is now down, or null if none was restored.
     */
    @Nullable Machine backUpOrRestore() {
        Machine machine = copiedMachine;
        if (machine == null) {
            backUpRandomMachine();
            return null;
        }
        copiedMachine = null;
        List<Integer> shards = IntStream.range(0, machine.shardCount()).boxed().toList();
        if (!canRestore()
                || !wipes.isLossTolerable(machine, shards)
                || !cluster.hasMajorityWithout(machine)) {
            return null;
        }
        machine.crash();
        machine.restore(diskCopies, encodedRunHistory);
        // Purges of keys outside the scenario are no concern of the checks.
        machine.setAcceptsOldCopy(true);
        // A copy from before its takeover looks like a directory that has a successor.
        if (copiedDirectoryId != machine.directoryId().value() || !hadTakenOverAtCopy) {
            machine.readmit();
        }
        if (metadataLogCopy != null) {
            machine.setMetadataLogDisk(metadataLogCopy);
            cluster.metadataChecker().resetProgress(machine.id());
        }
        cluster.scenario().keys().forEach(key -> cluster.guarantees(key).invalidateQuorums());
        return machine;
    }

    /**
     * Like {@link #backUpOrRestore}, for clusters that run Paxos, whose promises an undetected
     * rollback would break. The copy is taken at any moment. It is restored file by file once
     * another member, running or not, has recorded a later state of the machine. No other machine
     * loses its disk until the rollback check has finished.
     */
    public @Nullable Machine backUpOrRestoreIfDetectable() {
        Machine machine = copiedMachine;
        if (machine == null) {
            backUpRandomMachine();
            return null;
        }
        List<Machine> others =
                cluster.machines().stream()
                        .filter(other -> other != machine && !other.isRetired())
                        .toList();
        if (machine.isRetired() || metadataLogCopy == null) {
            copiedMachine = null;
            return null;
        }
        if (others.stream().anyMatch(Machine::isRecovering)
                || others.stream().noneMatch(other -> canDetectRollback(other, machine))) {
            return null;
        }
        Machine restored = backUpOrRestore();
        if (restored != null) {
            restored.changeFileIdentity();
        }
        return restored;
    }

    /** The machine of which there is a copy, if any. */
    public @Nullable Machine copiedMachine() {
        return copiedMachine;
    }

    /**
     * The witness must have been a member when the copy was taken, or the restored node will not
     * query it.
     */
    private boolean canDetectRollback(Machine witness, Machine machine) {
        return membersAtCopy.contains(witness.id())
                && !decodeRunHistory(encodedRunHistory)
                        .withFinalPosition(copiedCommitPosition)
                        .isConsistentWith(witness.storedRunHistory().latestRunOf(machine.id()));
    }

    private static RunHistory decodeRunHistory(byte[] encodedRunHistory) {
        try {
            return RunHistory.decode(encodedRunHistory);
        } catch (MalformedException e) {
            throw new AssertionError(e);
        }
    }

    private void backUpRandomMachine() {
        List<Machine> machines = cluster.machines();
        Machine machine = machines.get(random.nextInt(machines.size()));
        if (!machine.isRetired()) {
            cluster.scheduler().trace("copy", machine.id().value());
            copiedMachine = machine;
            copiedDirectoryId = machine.directoryId().value();
            hadTakenOverAtCopy = machine.hasTakenOver();
            diskCopies = machine.disks().copyAll();
            encodedRunHistory = machine.runHistoryDisk().read();
            SimulatedProcess process = machine.process();
            // A copy of a stopped or recovering node can be distinguished from later states only by
            // its run history.
            copiedCommitPosition =
                    process == null || machine.disks().needRecovery()
                            ? Long.MAX_VALUE
                            : process.shards().stream()
                                    .mapToLong(shard -> shard.engine().lastCommitNumber() + 1)
                                    .sum();
            membersAtCopy =
                    process == null
                            ? decodeRunHistory(encodedRunHistory).peerRuns().keySet()
                            : process.node().metadata().membership().states().keySet();
            StateDisk logDisk = machine.metadataLogDisk();
            metadataLogCopy = logDisk == null ? null : new StateDisk(logDisk.read());
            wasConvertedAtCopy = cluster.metadataChecker().isConverted();
            obsoleteWritesAtCopy = obsoleteWrites();
        }
    }

    private Map<Key, BitSet> obsoleteWrites() {
        Map<Key, BitSet> writesByKey = new TreeMap<>();
        cluster.scenario()
                .keys()
                .forEach(key -> writesByKey.put(key, cluster.history(key).obsoleteWrites()));
        return writesByKey;
    }

    /**
     * Whether no purge or context pruning has happened since the copy was taken, and none is
     * pending. A copy from before a test rewrote the metadata's history belongs to no past of the
     * cluster.
     */
    private boolean canRestore() {
        return wasConvertedAtCopy == cluster.metadataChecker().isConverted()
                && obsoleteWritesAtCopy.equals(obsoleteWrites())
                && cluster.scenario().keys().stream()
                        .allMatch(key ->
                                cluster.machines().stream()
                                        .noneMatch(machine ->
                                                awaitsPurge(machine.durableRecord(key))));
    }

    private boolean awaitsPurge(RecordLookup lookup) {
        return lookup instanceof RecordLookup.Found(var record)
                && Purge.isCandidate(record, cluster.scenario().maxPrunableContextEntries());
    }
}
