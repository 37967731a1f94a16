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
    private @Nullable Machine copied;
    private List<SimulatedDisk> copies = List.of();
    private byte[] lives = {};
    private long position;
    private Set<NodeId> members = Set.of();
    private @Nullable StateDisk metadataLog;
    private Map<Key, BitSet> gone = new TreeMap<>();

    DiskRollbacks(SimulatedCluster cluster, DiskWipes wipes, SplittableRandom random) {
        this.cluster = cluster;
        this.wipes = wipes;
        this.random = random;
    }

    /** Puts back a copy, and the machine is down then; or makes one, or does nothing: null. */
    @Nullable Machine strike() {
        Machine machine = copied;
        if (machine == null) {
            copy();
            return null;
        }
        copied = null;
        List<Integer> shards = IntStream.range(0, machine.shards()).boxed().toList();
        if (!mayReturn() || !wipes.isCovered(machine, shards) || !cluster.hasMajorityBut(machine)) {
            return null;
        }
        machine.crash();
        machine.putBack(copies, lives);
        if (metadataLog != null) {
            machine.keepAgreement(metadataLog);
            cluster.chronicle().beginsAnew(machine.id());
        }
        cluster.scenario().keys().forEach(key -> cluster.promises(key).countOnNoQuorum());
        return machine;
    }

    /**
     * The same where nodes make promises, which a copy would break. The copy is made at any moment,
     * and restored file by file once one other member remembers more, whether or not that member
     * runs. Until the copy has been checked, no other machine loses its disk.
     */
    @Nullable Machine strikeWhereOneRemembers() {
        Machine machine = copied;
        if (machine == null) {
            copy();
            return null;
        }
        List<Machine> others =
                cluster.machines().stream()
                        .filter(one -> one != machine && !one.isRetired())
                        .toList();
        if (machine.isRetired() || metadataLog == null) {
            copied = null;
            return null;
        }
        if (others.stream().anyMatch(Machine::hasForgotten)
                || others.stream().noneMatch(other -> remembersMore(other, machine))) {
            return null;
        }
        Machine restored = strike();
        if (restored != null) {
            restored.copyFiles();
        }
        return restored;
    }

    /** A witness must have been a member when the copy was made, or the copy cannot ask it. */
    private boolean remembersMore(Machine other, Machine machine) {
        return members.contains(other.id())
                && !decoded(lives).endedAt(position).include(other.storedLives().of(machine.id()));
    }

    private static RunHistory decoded(byte[] lives) {
        try {
            return RunHistory.decode(lives);
        } catch (MalformedException e) {
            throw new AssertionError(e);
        }
    }

    private void copy() {
        List<Machine> machines = cluster.machines();
        Machine machine = machines.get(random.nextInt(machines.size()));
        if (!machine.isRetired()) {
            cluster.schedule().note("copy", machine.id().value());
            copied = machine;
            copies = machine.disks().copies();
            lives = machine.lives().found();
            SimulatedProcess process = machine.process();
            // A stopped or incomplete copy is told from later states by its lives alone.
            position =
                    process == null || machine.disks().haveForgotten()
                            ? Long.MAX_VALUE
                            : process.engines().stream()
                                    .mapToLong(one -> one.engine().position() + 1)
                                    .sum();
            members =
                    process == null
                            ? decoded(lives).others().keySet()
                            : process.node().agreed().membership().states().keySet();
            StateDisk agreed = machine.metadataLog();
            metadataLog = agreed == null ? null : new StateDisk(agreed.found());
            gone = gone();
        }
    }

    private Map<Key, BitSet> gone() {
        Map<Key, BitSet> all = new TreeMap<>();
        cluster.scenario().keys().forEach(key -> all.put(key, cluster.history(key).gone()));
        return all;
    }

    /** Nothing was forgotten since, or is about to be. */
    private boolean mayReturn() {
        return gone.equals(gone())
                && cluster.scenario().keys().stream()
                        .allMatch(key ->
                                cluster.machines().stream()
                                        .noneMatch(machine -> isToGo(machine.durably(key))));
    }

    private boolean isToGo(RecordLookup held) {
        return held instanceof RecordLookup.Found(var record)
                && Purge.awaits(record, cluster.scenario().keptIdle());
    }
}
