package coterie.storage.core;

import static coterie.storage.EngineHarness.PARTITIONER;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.log.LogMark;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeShape;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.version.Tombstone;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log's mark tells a salvage whether the shard has records with N = 1. */
class SingleCopyMarkTest {

    private static final Key KEY = EngineProbe.key("k");

    private final SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
    private final EngineProbe probe = new EngineProbe(shard);

    /** Repair never recomputes the trees of partitions that belong to other shards or nodes. */
    @ParameterizedTest
    @CsvSource({"1, true, true", "1, false, true", "3, false, true", "3, true, false"})
    void untrustedTreesKeepTheMarkOnlyIfTheyHaveRecords(
            int finalN, boolean isRehashed, boolean isMarked) throws IOException {
        write(1);
        shard.shutDown();
        shard.disk().loseTrees();
        shard.start();
        if (isRehashed) {
            List<Rehash.StepResult> steps = new ArrayList<>();
            Rehash all =
                    new Rehash(
                            PARTITIONER.of(KEY),
                            new TreeShape(PARTITIONER).allLeaves(),
                            false,
                            Rehash.MAX_RECORDS,
                            Rehash.MAX_BYTES);
            shard.engine().rehash(ShardTable.RECORDS, all, steps::add);
            shard.runUntil(() -> !steps.isEmpty());
        }
        write(finalN);
        shard.shutDown();

        assertThat(
                        LogMark.decode(
                                        shard.disk()
                                                .open(StorageSettings.defaults(1))
                                                .log()
                                                .openMark()
                                                .read())
                                .hasSingleCopyRecords())
                .isEqualTo(isMarked);
    }

    private void write(int n) {
        probe.store(KEY, new CoordinatedWrite(null, Tombstone.TOMBSTONE, 1, n, EngineProbe.LIMITS));
    }
}
