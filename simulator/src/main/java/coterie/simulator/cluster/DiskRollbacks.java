package coterie.simulator.cluster;

import coterie.replication.strong.rollback.RunHistory;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.SimulatedDisk;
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
 * <p>Two guarantees still hold. The machine continues under a new incarnation, so no dot is issued
 * twice. Whatever was acknowledged or read survives, provided that another replica holds it.
 *
 * <p>Two do not. If the files keep their identity and no witness responds, the rollback goes
 * undetected, so reads cannot rely on earlier quorums. A copy that predates the purge of a
 * tombstone or the pruning of a context resurrects superseded values. Such a copy is never restored
 * here, and no copy is restored while a purge may be in progress.
 */
final class DiskRollbacks {

    private final SimulatedCluster cluster;
    private final DiskWipes wipes;
    private final SplittableRandom random;
    private @Nullable Machine copiedMachine;
    private List<SimulatedDisk> diskCopies = List.of();
    private byte[] encodedRunHistory = {};
    private long copiedCommitPosition;
    private Set<NodeId> membersAtCopy = Set.of();
    private @Nullable StateDisk metadataLogCopy;
    private Map<Key, BitSet> obsoleteWritesAtCopy = new TreeMap<>();

    DiskRollbacks(SimulatedCluster cluster, DiskWipes wipes, SplittableRandom random) {
        this.cluster = cluster;
        this.wipes = wipes;
        this.random = random;
    }

    /** Puts back a copy, and the machine is down then; or makes one, or does nothing: null. */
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
        if (metadataLogCopy != null) {
            machine.setMetadataLogDisk(metadataLogCopy);
            cluster.metadataChecker().resetProgress(machine.id());
        }
        cluster.scenario().keys().forEach(key -> cluster.guarantees(key).invalidateQuorums());
        return machine;
    }

    /**
     * The same where nodes make promises, which a copy would break. The copy is made at any moment,
     * and restored file by file once one other member remembers more, whether or not that member
     * runs. Until the copy has been checked, no other machine loses its disk.
     */
    @Nullable Machine backUpOrRestoreIfDetectable() {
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

    /** A witness must have been a member when the copy was made, or the copy cannot ask it. */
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
            diskCopies = machine.disks().copyAll();
            encodedRunHistory = machine.runHistoryDisk().read();
            SimulatedProcess process = machine.process();
            // A stopped or incomplete copy is told from later states by its lives alone.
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

    /** Nothing was forgotten since, or is about to be. */
    private boolean canRestore() {
        return obsoleteWritesAtCopy.equals(obsoleteWrites())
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
