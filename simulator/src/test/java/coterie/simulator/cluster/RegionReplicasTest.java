package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.api.Quorum;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.ProposalResult;
import coterie.replication.membership.metadata.Command;
import coterie.replication.shard.HintSettings;
import coterie.replication.shard.RepairSettings;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Ring changes and lost disks while replicas differ. There are no hints and no periodic repair,
 * which would hide a step that ignores another region.
 */
@Tag("ci")
class RegionReplicasTest extends TwoRegions {
    private static final String NAME = "k";

    RegionReplicasTest() {
        super(new HintSettings(false, 60_000), new RepairSettings(false, 3_600_000, 15_000));
    }

    private List<Machine> globalPrimaries() {
        return cluster
                .ring()
                .preferenceList(cluster.partitioner().of(key(NAME)), 3)
                .primaries()
                .stream()
                .map(cluster::machine)
                .toList();
    }

    private static boolean stores(Machine machine, String name) {
        return !machine.durableRecord(key(name)).siblings().isAbsent();
    }

    /** Acknowledges a strict write that only the first primary of each region stores. */
    private Machine writeToFirstPrimaries() {
        List<Machine> writers = globalPrimaries().subList(0, 2);
        for (Machine other : cluster.machines()) {
            if (!writers.contains(other)) {
                cluster.network().block(writers.getFirst().id(), other.id());
            }
        }
        assertThat(put(writers.getFirst(), NAME, Quorum.Kind.STRICT))
                .isInstanceOf(WriteOutcome.Written.class);
        advanceMillis(100);
        cluster.network().heal();
        assertThat(cluster.machines().stream().filter(machine -> stores(machine, NAME)))
                .containsExactlyInAnyOrderElementsOf(writers);
        return writers.getFirst();
    }

    private void begin(List<Machine> machines, Function<NodeId, RingChange> change) {
        Command begin =
                new Command.Begin(
                        RingChange.of(machines.stream().map(Machine::id).map(change).toList()),
                        null);
        Machine proposer =
                home.stream()
                        .filter(machine -> machine.process() != null)
                        .findFirst()
                        .orElseThrow();
        assertThat(
                        await(listener ->
                                node(proposer).propose(begin, TIMEOUT_NANOS, listener::accept)))
                .isInstanceOf(ProposalResult.Committed.class);
    }

    private void removeDead(List<Machine> machines) {
        machines.forEach(Machine::crash);
        advanceMillis(20_000);
        begin(machines, id -> new RingChange.Remove(id, false));
        advanceMillis(60_000);
        assertThat(cluster.topology().isChanging()).isFalse();
    }

    @Test
    void nodeThatMovesUpOnlyInTheGlobalListIsRepaired() {
        var _ = writeToFirstPrimaries();

        removeDead(east);

        assertThat(globalPrimaries())
                .filteredOn(machine -> stores(machine, NAME))
                .hasSizeGreaterThanOrEqualTo(2);
    }

    @Test
    void newReplicaIsRepairedAgainstTheOtherRegion() {
        removeDead(List.of(writeToFirstPrimaries()));

        assertThat(globalPrimaries())
                .filteredOn(machine -> stores(machine, NAME))
                .hasSizeGreaterThanOrEqualTo(2);
    }

    @Test
    void localWriteInALeavingRegionNeedsAQuorumInBothRings() {
        begin(east, id -> new RingChange.Leave(id, false));
        while (!east.stream().allMatch(machine -> node(machine).topology().isChanging())) {
            advanceMillis(1);
        }
        isolateEast();

        assertThat(east)
                .allSatisfy(machine ->
                        assertThat(put(machine, NAME, Quorum.Kind.LOCAL))
                                .isInstanceOf(Failure.QuorumNotMet.class));
    }

    @Test
    void emptyReplicaCountsOnlyAfterItHasReachedAllRegions() {
        isolateEast();
        List<NodeId> primaries =
                cluster.ring()
                        .localPreferenceList(cluster.partitioner().of(key(NAME)), 3, EAST)
                        .primaries();
        Machine wiped = cluster.machine(primaries.getFirst());
        wiped.crash();
        wiped.wipe(IntStream.range(0, wiped.shardCount()).boxed().toList());
        wiped.start();
        advanceMillis(30_000);
        cluster.machine(primaries.getLast()).crash();
        Machine reader = cluster.machine(primaries.get(1));

        assertThat(put(reader, NAME, Quorum.Kind.LOCAL)).isInstanceOf(WriteOutcome.Written.class);
        assertThat(get(reader, NAME, null, Quorum.Kind.LOCAL))
                .isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void repairNeedsFewRoundTripsForManyKeys() {
        assertThat(
                        roundTripsToCopy(
                                3_000,
                                () -> node(globalPrimaries().get(1)).repair().startRound(_ -> {})))
                .isLessThan(40);
    }
}
