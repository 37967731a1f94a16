package coterie.simulator.run;

import coterie.ring.Key;
import coterie.simulator.check.KeyHistory;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.storage.row.RecordLookup;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the loss of one or all disks of a machine, which restarts with empty ones.
 *
 * <p>Losses are limited to what the guarantees tolerate. Whatever was acknowledged or read must be
 * on another replica's disk, because no protocol can restore the last copy. No machine loses a disk
 * while another is still recovering its lost data: with W=2 of 3, two wiped replicas would be a
 * majority that lacks the write.
 */
public final class DiskWipes {

    private final SimulatedCluster cluster;
    private final SplittableRandom random;

    public DiskWipes(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    /**
     * Wipes disks of a random machine and returns the machine, which is now down. Returns null if
     * the loss would not be tolerable.
     */
    public @Nullable Machine wipeRandomMachine() {
        List<Machine> machines = cluster.machines();
        Machine victim = machines.get(random.nextInt(machines.size()));
        List<Integer> shards =
                random.nextBoolean()
                        ? List.of(random.nextInt(victim.shardCount()))
                        : IntStream.range(0, victim.shardCount()).boxed().toList();
        return wipe(victim, shards);
    }

    /** Like {@link #wipeRandomMachine}, for these disks. */
    public @Nullable Machine wipe(Machine victim, List<Integer> shards) {
        boolean othersRecovered =
                cluster.machines().stream()
                        .allMatch(other -> other == victim || !other.isRecovering());
        boolean wipesAllDisks = shards.size() == victim.shardCount();
        if (!othersRecovered
                || !isLossTolerable(victim, shards)
                || (wipesAllDisks && !cluster.hasMajorityWithout(victim))) {
            return null;
        }
        victim.crash();
        victim.wipe(shards);
        return victim;
    }

    /** Whether other replicas store every acknowledged or read write that is on these disks. */
    public boolean isLossTolerable(Machine victim, List<Integer> shards) {
        return isLossTolerable(victim, shards, List.of(victim));
    }

    /** Whether the loss is tolerable even if all the given machines are lost together. */
    boolean isLossTolerable(Machine victim, List<Integer> shards, List<Machine> lostMachines) {
        return cluster.scenario().keys().stream()
                .filter(key -> shards.contains(victim.disks().shardOf(key)))
                .allMatch(key -> isLossTolerable(victim, key, lostMachines));
    }

    /**
     * Counts only nodes that are primaries in every active ring, because others may be about to
     * drop the key.
     */
    private boolean isLossTolerable(Machine victim, Key key, List<Machine> lostMachines) {
        KeyHistory history = cluster.history(key);
        BitSet unreplicated = victim.storedWrites(key);
        unreplicated.and(cluster.guarantees(key).guaranteedWrites());
        for (Machine other : cluster.machines()) {
            if (!lostMachines.contains(other)
                    && other.durableRecord(key) instanceof RecordLookup.Found(var record)
                    && record.verified()
                    && cluster.isPrimaryInAllRings(other, key, record.replicaCount())) {
                unreplicated.andNot(history.writesCoveredBy(record.siblings().context()));
            }
        }
        return history.withoutPurged(unreplicated).isEmpty();
    }
}
