package coterie.simulator.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.register.Condition;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.ring.RingChange;
import coterie.simulator.check.NamedValues;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Removals and the seats of voters, with a network partition between two regions. */
@Tag("ci")
class RegionMembershipTest extends TwoRegions {

    RegionMembershipTest() {
        super(new HintSettings(true, 60_000), new RepairSettings(true, 60_000, 15_000));
    }

    private static boolean isServing(Machine machine) {
        return machine.process() != null && machine.process().isServing();
    }

    @Test
    void removedRegionStopsOnceToldAndStaysStopped() {
        isolateEast();
        begin(east, id -> new RingChange.Remove(id, true));
        awaitRingChange();
        assertThat(east).allMatch(RegionMembershipTest::isServing);

        east.forEach(machine -> cluster.network().reconnect(machine.id(), home.getFirst().id()));
        advanceMillis(10_000);
        assertThat(east).allMatch(Machine::isRetired);

        home.forEach(Machine::crash);
        east.forEach(Machine::reactivate);
        assertThat(east).noneMatch(RegionMembershipTest::isServing);
        advanceMillis(3_000);
        assertThat(east).allMatch(Machine::isRetired);
        assertThat(cluster.violations().toList()).isEmpty();
    }

    private Object writeStrong(Machine machine) {
        var change = new StrongRequest.Change(Condition.Always.ALWAYS, NamedValues.create("v", 0));
        var request = new StrongRequest(key("lock"), change, null, TIMEOUT_NANOS);
        return await(listener -> node(machine).strongKeys().execute(request, listener::accept));
    }

    /** The older region has a majority of each strong key, even after the other has removed it. */
    @Test
    void nodeThatWasToldCompletesNoQuorumForThoseThatWereNot() {
        cluster.enableStrongKeys();
        List<Machine> primaries = globalPrimaries("lock");
        assertThat(writeStrong(primaries.getFirst())).isInstanceOf(StrongOutcome.Changed.class);
        isolateEast();
        assertThat(writeStrong(primaries.getFirst())).isInstanceOf(StrongOutcome.Changed.class);

        requireNonNull(primaries.getLast().process())
                .onRejectedAsFormerMember(east.getFirst().id());
        advanceMillis(1);

        assertThat(isServing(primaries.getLast())).isFalse();
        assertThat(writeStrong(primaries.getFirst())).isInstanceOf(Failure.class);
    }

    private boolean isVoter(Machine machine) {
        return cluster.metadataChecker().voters().contains(machine.id());
    }

    @Test
    void olderRegionKeepsItsMajorityThroughAReboot() {
        Machine survivor = home.stream().filter(this::isVoter).findFirst().orElseThrow();
        home.stream().filter(machine -> !machine.equals(survivor)).forEach(Machine::crash);
        advanceMillis(60_000);
        isolateEast();

        home.forEach(Machine::start);
        advanceMillis(20_000);

        assertThat(put(survivor, "k", Quorum.Kind.STRICT)).isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void youngerRegionGetsItsSeatBackAfterAnOutage() {
        isolateEast();
        advanceMillis(30_000);
        assertThat(east).noneMatch(this::isVoter);

        cluster.network().heal();
        advanceMillis(20_000);

        assertThat(east).filteredOn(this::isVoter).hasSize(1);
    }
}
