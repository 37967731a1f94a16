package coterie.storage.core;

import static coterie.storage.CellProbe.MISSING;
import static coterie.storage.CellProbe.look;
import static coterie.storage.CellProbe.put;
import static coterie.storage.CellProbe.remove;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.CellProbe;
import coterie.storage.CellProbe.Heard;
import coterie.storage.CoordinatedWrite;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Nobody hears of a cell before its sync, whatever the durability: seen in virtual time. */
class CellSyncTest {

    private static final Key KEY = EngineProbe.key("k");
    private static final PartitionId PARTITION = EngineHarness.PARTITIONER.of(KEY);
    private static final long SYNC = SimulatedHarness.SYNC_NANOS;

    private SimulatedHarness harness = new SimulatedHarness(EngineHarness.Bounds.WIDE);
    private CellProbe probe = new CellProbe(harness);

    private void open(Durability durability) {
        harness = new SimulatedHarness(EngineHarness.Bounds.WIDE, durability);
        probe = new CellProbe(harness);
    }

    /** Queues an ordinary write; the list gets the time at which it is acknowledged. */
    private void write(List<Long> acknowledged) {
        Content content = new Content("a/b", new byte[9]);
        harness.engine()
                .update(
                        EngineProbe.key("record"),
                        new CoordinatedWrite(null, content, 0, 3, EngineProbe.LIMITS),
                        _ -> acknowledged.add(harness.nanos()));
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void aChangeIsNeitherToldNorReadBeforeItsSync(Durability durability) {
        open(durability);
        List<Long> acknowledged = new ArrayList<>();
        write(acknowledged);
        Heard<String> heard = probe.send(PARTITION, put(KEY, "v"));
        while (harness.nanos() < SYNC) {
            assertThat(heard.isEnded()).isFalse();
            assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);
            assertThat(probe.scanAll(PARTITION, 9, 999)).isEmpty();
            assertThat(probe.listAll(PARTITION, KEY.bucket(), "", 9)).isEmpty();
            harness.step();
        }
        assertThat(probe.answer(heard)).isEqualTo(MISSING);
        assertThat(harness.nanos()).isEqualTo(SYNC);
        assertThat(acknowledged).containsExactly(durability == Durability.ASYNC ? 0 : SYNC);
        harness.crash();
        assertThat(probe.read(KEY)).containsExactly(MISSING, "v");
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void whatChangesNothingWaitsForTheSyncOfWhatItSaw(Durability durability) {
        open(durability);
        probe.send(PARTITION, put(KEY, "v"));
        Heard<String> saw = probe.send(PARTITION, look(KEY));
        assertThat(probe.answer(saw)).isEqualTo("v");
        assertThat(harness.nanos()).isEqualTo(SYNC);
    }

    @Test
    void whatSawAndChangedNothingNewNeedsNoSync() {
        probe.change(PARTITION, put(KEY, "v"));
        Key nothing = Key.of("nothing", KEY.bytes());
        PartitionId itsPartition = EngineHarness.PARTITIONER.of(nothing);
        long commits = harness.engine().statistics().commits();
        assertThat(probe.change(PARTITION, look(KEY))).isEqualTo("v");
        assertThat(probe.change(itsPartition, remove(nothing))).isEqualTo(MISSING);
        assertThat(harness.nanos()).isEqualTo(SYNC);
        assertThat(harness.engine().statistics().commits()).isEqualTo(commits);
    }

    @Test
    void aChangeWhoseSyncFailsIsForgotten() {
        harness.disk().failSyncs(1);
        assertThat(probe.failure(probe.send(PARTITION, put(KEY, "v"))))
                .isInstanceOf(UpdateOutcome.Failed.class);
        assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);
        assertThat(probe.change(PARTITION, put(KEY, "w"))).isEqualTo(MISSING);
    }

    @Test
    void inAsyncDurabilityAChangeWhoseSyncFailsMayYetAppear() {
        open(Durability.ASYNC);
        List<Long> acknowledged = new ArrayList<>();
        write(acknowledged);
        harness.disk().failSyncs(1);
        assertThat(probe.failure(probe.send(PARTITION, put(KEY, "v"))))
                .isInstanceOf(UpdateOutcome.Failed.class);
        assertThat(acknowledged).hasSize(1);
        assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);

        assertThat(probe.change(PARTITION, look(KEY))).isEqualTo("v");
        assertThat(probe.read(KEY)).containsExactly(MISSING, "v");
    }
}
