package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.metadata.Command;
import coterie.simulator.check.NamedValues;
import coterie.storage.testkit.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a shard that has lost data voids the votes of the node's other shards. */
class LostShardLogTest {

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
    private final Machine machine =
            cluster.machines.stream()
                    .filter(candidate -> candidate.shardCount() > 1)
                    .findFirst()
                    .orElseThrow();
    private final int shard = machine.disks().shardOf(KEY);
    private final long firstDiskId = diskId();
    private final List<SimulatedDisk> oldDisks;

    LostShardLogTest() {
        oldDisks = machine.disks().copyAll();
        // A new epoch is written to every shard.
        commit(new Command.BeginEpoch());
        cluster.putStrong(cluster.machines.indexOf(machine), NamedValues.create("v", 0));
        cluster.advanceMillis(20);
        machine.crash();
    }

    private void commit(Command command) {
        cluster.sendAndAwait(done -> cluster.node(0).propose(command, TIMEOUT_NANOS, done::accept));
        cluster.advanceMillis(200);
    }

    private long diskId() {
        return cluster.node(0).metadata().strong().disks().get(machine.id()).id();
    }

    private long diskIdAfterRecovery() {
        long epoch = cluster.node(3).topology().epoch().value();
        machine.start();
        cluster.advanceMillis(20_000);
        assertThat(cluster.node(3).topology().epoch().value()).isGreaterThan(epoch);
        long diskId = diskId();
        cluster.machines.get((cluster.machines.indexOf(machine) + 1) % 3).crash();
        assertThat(cluster.executeStrong(3, StrongRequest.Read.READ))
                .isInstanceOf(StrongOutcome.Found.class);
        return diskId;
    }

    @Test
    void lostLogVoidsOnlyItsOwnShard() {
        machine.disks().disk(shard).revertLog(oldDisks.get(shard));

        assertThat(diskIdAfterRecovery()).isEqualTo(firstDiskId);
    }

    @Test
    void lostLogDoesNotHideARollbackOfTheOtherShards() {
        machine.disks().disk(shard).revertLog(oldDisks.get(shard));
        List<SimulatedDisk> mixed = new ArrayList<>(oldDisks);
        mixed.set(shard, machine.disks().disk(shard));
        machine.disks().restore(mixed);

        assertThat(diskIdAfterRecovery()).isNotEqualTo(firstDiskId);
    }

    @Test
    void shardWithoutItsCommitNumberVoidsAllShards() {
        machine.wipe(List.of(shard));

        assertThat(diskIdAfterRecovery()).isNotEqualTo(firstDiskId);
    }
}
