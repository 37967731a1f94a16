package coterie.simulator.run;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.storage.row.RecordLookup;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Removes different records from two stopped replicas, undetectably: no checksum fails and no trace
 * remains. Only a full comparison of the replicas can reveal the loss.
 *
 * <p>It happens only after the cluster has healed, because a replica cannot know about the loss,
 * and a strict read would correctly trust it.
 */
final class SilentRecordLoss {

    private final SimulatedCluster cluster;
    private final SplittableRandom random;

    SilentRecordLoss(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    /**
     * For each key with several replicas, crashes one of them and removes its record, if that has
     * been flushed. Returns whether any machine was crashed.
     */
    boolean loseRecords() {
        Set<NodeId> affectedNodes = new TreeSet<>();
        for (Key key : cluster.scenario().keys()) {
            List<Machine> holders =
                    cluster.machines().stream()
                            .filter(machine ->
                                    machine.durableRecord(key) instanceof RecordLookup.Found)
                            .toList();
            if (holders.size() > 1 && isHeldByPrimaries(key, holders)) {
                Machine victim = holders.get(random.nextInt(holders.size()));
                victim.crash();
                boolean _ = victim.disks().loseRecord(key);
                affectedNodes.add(victim.id());
                cluster.scheduler().trace("lose", victim.id() + " " + key);
            }
        }
        if (affectedNodes.size() > 1) {
            cluster.recordCoverage(CoverageEvent.RECORDS_LOST_ON_SEVERAL_REPLICAS);
        }
        return !affectedNodes.isEmpty();
    }

    /**
     * Repair restores records only to primaries, so a non-primary must not lose a record that may
     * be the only one with the largest N.
     */
    private boolean isHeldByPrimaries(Key key, List<Machine> holders) {
        RecordLookup.Found found = (RecordLookup.Found) holders.getFirst().durableRecord(key);
        List<NodeId> primaries = cluster.primaries(key, found.record().replicaCount());
        return primaries.size() > 1
                && holders.stream().allMatch(machine -> primaries.contains(machine.id()));
    }

    void restart() {
        cluster.machines().forEach(Machine::start);
    }
}
