package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.simulator.check.NamedValues;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import java.util.List;
import java.util.Objects;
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

    private static boolean stores(Machine machine, String name) {
        return !machine.durableRecord(key(name)).siblings().isAbsent();
    }

    /** Acknowledges a strict write that only the first primary of each region stores. */
    private Machine writeToFirstPrimaries() {
        List<Machine> writers = globalPrimaries(NAME).subList(0, 2);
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

    private void awaitChangeInEast() {
        while (!east.stream().allMatch(machine -> node(machine).topology().isChanging())) {
            advanceMillis(1);
        }
    }

    private void removeDead(List<Machine> machines) {
        machines.forEach(Machine::crash);
        advanceMillis(20_000);
        begin(machines, id -> new RingChange.Remove(id, false));
        awaitRingChange();
    }

    @Test
    void nodeThatMovesUpOnlyInTheGlobalListIsRepaired() {
        var _ = writeToFirstPrimaries();

        removeDead(east);

        assertThat(globalPrimaries(NAME))
                .filteredOn(machine -> stores(machine, NAME))
                .hasSizeGreaterThanOrEqualTo(2);
    }

    @Test
    void newReplicaIsRepairedAgainstTheOtherRegion() {
        removeDead(List.of(writeToFirstPrimaries()));

        assertThat(globalPrimaries(NAME))
                .filteredOn(machine -> stores(machine, NAME))
                .hasSizeGreaterThanOrEqualTo(2);
    }

    @Test
    void localWriteInALeavingRegionNeedsAQuorumInBothRings() {
        begin(east, id -> new RingChange.Leave(id, false));
        awaitChangeInEast();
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
                                () ->
                                        node(globalPrimaries(NAME).get(1))
                                                .repair()
                                                .startRound(_ -> {})))
                .isLessThan(40);
    }

    @Test
    void repairReachesTheOtherRegion() {
        put(home.getFirst(), NAME, Quorum.Kind.LOCAL);
        advanceMillis(10_000);
        // A missed write would be noticed and repaired without a round, so east loses it silently.
        Machine target = globalPrimaries(NAME).get(1);
        StoredRecord record = ((RecordLookup.Found) target.durableRecord(key(NAME))).record();
        DropRecord drop = new DropRecord(ExpectedVersion.of(key(NAME), record));
        east.stream()
                .flatMap(machine -> Objects.requireNonNull(machine.process()).shards().stream())
                .forEach(shard -> shard.engine().update(key(NAME), drop, _ -> {}));
        advanceMillis(10_000);
        assertThat(stores(target, NAME)).isFalse();

        node(target).repair().startRound(_ -> {});
        advanceMillis(20_000);

        assertThat(stores(target, NAME)).isTrue();
    }

    @Test
    void strictWriteInTheYoungerRegionWaitsForTheOlder() {
        assertThat(put(globalPrimaries(NAME).get(1), NAME, Quorum.Kind.STRICT))
                .isInstanceOf(WriteOutcome.Written.class);

        assertThat(home).anyMatch(machine -> stores(machine, NAME));
    }

    @Test
    void otherRegionDoesNotCountForALocalQuorum() {
        Machine writer = globalPrimaries(NAME).get(1);
        east.forEach(other -> cluster.network().block(writer.id(), other.id()));

        assertThat(put(writer, NAME, Quorum.Kind.LOCAL)).isInstanceOf(Failure.QuorumNotMet.class);
    }

    private void beginWeightOfEast(int weight) {
        begin(
                east,
                id ->
                        new RingChange.Reshape(
                                cluster.ring().member(id).orElseThrow().withWeight(weight)));
    }

    @Test
    void joiningRegionReadsFromTheOlderUntilItIsFilled() {
        beginWeightOfEast(0);
        awaitRingChange();
        put(home.getFirst(), NAME, Quorum.Kind.LOCAL);

        beginWeightOfEast(1);
        awaitChangeInEast();

        assertThat(east).noneMatch(machine -> stores(machine, NAME));
        assertThat(readLocally(east.getFirst(), NAME).isAbsent()).isFalse();
    }

    /** With N = 1, no node of home becomes a new replica and fetches the record. */
    @Test
    void leavingRegionHandsOverWhatOnlyItStores() {
        isolateEast();
        KeyWrite value = new KeyWrite.Store(NamedValues.create(NAME, 0));
        PutRequest put =
                new PutRequest(
                        key(NAME),
                        value,
                        null,
                        null,
                        1,
                        null,
                        Quorum.Kind.LOCAL,
                        TIMEOUT_NANOS,
                        null);
        assertThat(
                        await(listener ->
                                node(east.getFirst()).ordinaryKeys().put(put, listener::accept)))
                .isInstanceOf(WriteOutcome.Written.class);
        cluster.network().heal();

        begin(east, id -> new RingChange.Leave(id, false));
        awaitRingChange();

        assertThat(stores(globalPrimaries(NAME).getFirst(), NAME)).isTrue();
        assertThat(east).allMatch(Machine::isRetired);
    }
}
