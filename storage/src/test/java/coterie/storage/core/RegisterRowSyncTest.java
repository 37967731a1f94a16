package coterie.storage.core;

import static coterie.storage.RegisterRowProbe.MISSING;
import static coterie.storage.RegisterRowProbe.put;
import static coterie.storage.RegisterRowProbe.readRow;
import static coterie.storage.RegisterRowProbe.remove;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.RegisterRowProbe;
import coterie.storage.RegisterRowProbe.RecordingRowListener;
import coterie.storage.core.runtime.Durability;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks, in virtual time, that a register row is never exposed before its sync, under any
 * durability setting.
 */
class RegisterRowSyncTest {

    private static final Key KEY = EngineProbe.key("k");
    private static final PartitionId PARTITION = EngineHarness.PARTITIONER.of(KEY);
    private static final long SYNC_NANOS = SimulatedHarness.SYNC_NANOS;

    private SimulatedHarness harness = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
    private RegisterRowProbe probe = new RegisterRowProbe(harness);

    private void open(Durability durability) {
        harness = new SimulatedHarness(EngineHarness.Bounds.GENEROUS, durability);
        probe = new RegisterRowProbe(harness);
    }

    /** Queues an ordinary write, and adds the time of its acknowledgement to the list. */
    private void write(List<Long> acknowledgementTimes) {
        Content content = new Content("a/b", new byte[9]);
        harness.engine()
                .update(
                        EngineProbe.key("record"),
                        new CoordinatedWrite(null, content, 0, 3, EngineProbe.LIMITS),
                        _ -> acknowledgementTimes.add(harness.nanos()));
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void updateIsNeitherAcknowledgedNorVisibleBeforeItsSync(Durability durability) {
        open(durability);
        List<Long> acknowledgementTimes = new ArrayList<>();
        write(acknowledgementTimes);
        RecordingRowListener<String> listener = probe.send(PARTITION, put(KEY, "v"));
        while (harness.nanos() < SYNC_NANOS) {
            assertThat(listener.isCompleted()).isFalse();
            assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);
            assertThat(probe.scanAll(PARTITION, 9, 999)).isEmpty();
            assertThat(probe.listAll(PARTITION, KEY.bucket(), "", 9)).isEmpty();
            harness.step();
        }
        assertThat(probe.awaitResult(listener)).isEqualTo(MISSING);
        assertThat(harness.nanos()).isEqualTo(SYNC_NANOS);
        assertThat(acknowledgementTimes)
                .containsExactly(durability == Durability.ASYNC ? 0 : SYNC_NANOS);
        harness.crash();
        assertThat(probe.read(KEY)).containsExactly(MISSING, "v");
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void readOnlyUpdateWaitsForTheSyncOfTheDataThatItRead(Durability durability) {
        open(durability);
        probe.send(PARTITION, put(KEY, "v"));
        RecordingRowListener<String> readListener = probe.send(PARTITION, readRow(KEY));
        assertThat(probe.awaitResult(readListener)).isEqualTo("v");
        assertThat(harness.nanos()).isEqualTo(SYNC_NANOS);
    }

    @Test
    void noOpUpdateOnSyncedDataNeedsNoSync() {
        probe.update(PARTITION, put(KEY, "v"));
        Key missingKey = Key.of("nothing", KEY.bytes());
        PartitionId missingKeyPartition = EngineHarness.PARTITIONER.of(missingKey);
        long commits = harness.engine().statistics().commits();
        assertThat(probe.update(PARTITION, readRow(KEY))).isEqualTo("v");
        assertThat(probe.update(missingKeyPartition, remove(missingKey))).isEqualTo(MISSING);
        assertThat(harness.nanos()).isEqualTo(SYNC_NANOS);
        assertThat(harness.engine().statistics().commits()).isEqualTo(commits);
    }

    @Test
    void updateIsDiscardedWhenItsSyncFails() {
        harness.disk().failSyncs(1);
        assertThat(probe.awaitFailure(probe.send(PARTITION, put(KEY, "v"))))
                .isInstanceOf(UpdateOutcome.Failed.class);
        assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);
        assertThat(probe.update(PARTITION, put(KEY, "w"))).isEqualTo(MISSING);
    }

    @Test
    void failedUpdateMayStillTakeEffectWithAsyncDurability() {
        open(Durability.ASYNC);
        List<Long> acknowledgementTimes = new ArrayList<>();
        write(acknowledgementTimes);
        harness.disk().failSyncs(1);
        assertThat(probe.awaitFailure(probe.send(PARTITION, put(KEY, "v"))))
                .isInstanceOf(UpdateOutcome.Failed.class);
        assertThat(acknowledgementTimes).hasSize(1);
        assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);

        assertThat(probe.update(PARTITION, readRow(KEY))).isEqualTo("v");
        assertThat(probe.read(KEY)).containsExactly(MISSING, "v");
    }
}
