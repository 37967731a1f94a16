package coterie.simulator.run;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.storage.row.Hint;
import coterie.storage.row.RecordLookup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts records and hints on simulated disks.
 *
 * <p>A record is corrupted only if another disk stores all its writes, and a hint only if some
 * primary stores them. No protocol can recover from the loss of the last copy, so that would reveal
 * no bug. A record is not corrupted again before a replica has had time to repair it.
 */
final class CorruptionInjector {

    private static final long COOLDOWN_NANOS = 8_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final Map<Victim, Long> cooldownEndNanos = new TreeMap<>();

    CorruptionInjector(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    /**
     * A record or hint that may be corrupted.
     *
     * @param target the hint's target, or the node itself for its own record
     */
    private record Victim(NodeId node, NodeId target, Key key) implements Comparable<Victim> {

        private static final Comparator<Victim> ORDER =
                Comparator.comparing(Victim::node)
                        .thenComparing(Victim::target)
                        .thenComparing(Victim::key);

        @Override
        public int compareTo(Victim other) {
            return ORDER.compare(this, other);
        }

        boolean isHint() {
            return !node.equals(target);
        }
    }

    /** Corrupts one eligible record or hint. Returns false if there is none. */
    boolean corruptOne() {
        List<Victim> records = new ArrayList<>();
        List<Victim> hints = new ArrayList<>();
        for (Key key : cluster.scenario().keys()) {
            for (Machine machine : cluster.machines()) {
                for (NodeId target : cluster.nodes()) {
                    Victim victim = new Victim(machine.id(), target, key);
                    if (isInCooldown(victim)) {
                        continue;
                    }
                    if (victim.isHint() && canCorrupt(machine.disks().hint(target, key), key)) {
                        hints.add(victim);
                    } else if (!victim.isHint() && canCorrupt(machine, key)) {
                        records.add(victim);
                    }
                }
            }
        }
        boolean pickHint = !hints.isEmpty() && random.nextInt(3) == 0;
        List<Victim> victims = pickHint ? hints : records;
        if (victims.isEmpty()) {
            return false;
        }
        Victim victim = victims.get(random.nextInt(victims.size()));
        cooldownEndNanos.put(victim, cluster.scheduler().now() + COOLDOWN_NANOS);
        if (pickHint) {
            cluster.machine(victim.node()).corruptHint(victim.target(), victim.key());
        } else {
            cluster.machine(victim.node()).corruptRecord(victim.key());
        }
        return true;
    }

    private boolean isInCooldown(Victim victim) {
        return cooldownEndNanos.getOrDefault(victim, 0L) > cluster.scheduler().now();
    }

    private boolean canCorrupt(@Nullable Hint hint, Key key) {
        return hint != null && cluster.hintChecker().isVerifiedOnPrimary(key, hint.record());
    }

    private boolean canCorrupt(Machine machine, Key key) {
        return machine.durableRecord(key) instanceof RecordLookup.Found found
                && hasCopyElsewhere(machine, key, found);
    }

    private boolean hasCopyElsewhere(Machine machine, Key key, RecordLookup.Found found) {
        return cluster.machines().stream()
                .filter(other -> other != machine)
                .filter(other ->
                        cluster.scenario().churn().isRingFixed()
                                || cluster.isPrimaryInAllRings(
                                        other, key, found.record().replicaCount()))
                .map(other -> other.durableRecord(key))
                .anyMatch(lookup ->
                        lookup.verified()
                                && lookup.siblings()
                                        .context()
                                        .covers(found.record().siblings().context()));
    }
}
