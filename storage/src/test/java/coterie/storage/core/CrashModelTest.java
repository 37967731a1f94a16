package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.core.runtime.Durability;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Slot;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Runs random writes, flushes, shutdowns and crashes (some during a sync or commit) against an
 * in-memory model. Each write commits two keys. Acknowledged writes must survive, and other writes
 * must survive for both keys or neither. {@code SimulatedShard} also checks that each restart
 * recovers exactly the data that reached the disk.
 */
class CrashModelTest {

    private static final int KEYS = 12;
    private static final int RESTARTS = 6;
    private static final int STEPS = 60;
    private static final EngineHarness.Bounds BOUNDS =
            new EngineHarness.Bounds(4_096, 64L << 20, 16L << 20);

    @Test
    void acknowledgedWritesSurviveRandomFlushesAndCrashes() {
        Property.forAll(300, Gen.longs(), seed -> new Run(seed).run());
    }

    private static final class Run {

        private final SplittableRandom random;
        private final SimulatedHarness shard;

        /** The last acknowledged version of each key. */
        private final Map<Integer, Long> acknowledged = new TreeMap<>();

        /** The last submitted version of each key. */
        private final Map<Integer, Long> written = new TreeMap<>();

        private long lastVersion;

        Run(long seed) {
            random = new SplittableRandom(seed);
            shard = new SimulatedHarness(BOUNDS, Durability.SYNC, 4_000, seed);
        }

        void run() {
            for (int restart = 0; restart < RESTARTS; restart++) {
                for (int step = random.nextInt(STEPS); step > 0; step--) {
                    step();
                }
                if (random.nextInt(4) == 0) {
                    shard.restart();
                } else {
                    shard.crash();
                }
                check();
            }
        }

        private void step() {
            switch (random.nextInt(8)) {
                case 0 -> shard.requestFlush();
                case 1, 2, 3 -> {
                    for (int i = random.nextInt(6); i > 0 && shard.step(); i--) {}
                }
                default -> write(random.nextInt(KEYS));
            }
        }

        private void write(int key) {
            long version = ++lastVersion;
            byte[] bytes = new byte[Long.BYTES + random.nextInt(3_000)];
            ByteBuffer.wrap(bytes).putLong(version);
            written.put(key, version);
            CoordinatedWrite write =
                    new CoordinatedWrite(
                            null, new Content("a/b", bytes), 0, 3, EngineProbe.LIMITS, true);
            UpdateListener listener =
                    outcome -> {
                        assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
                        acknowledged.put(key, version);
                    };
            shard.engine()
                    .update(
                            List.of(
                                    new CommitStep(slot("k" + key), write, listener),
                                    new CommitStep(slot("twin" + key), write, listener)));
        }

        private static Slot slot(String key) {
            return new Slot.LocalReplica(EngineProbe.key(key));
        }

        private void check() {
            for (int key = 0; key < KEYS; key++) {
                long storedVersion = read("k" + key);
                assertThat(read("twin" + key))
                        .as("written in the same commit")
                        .isEqualTo(storedVersion);
                assertThat(storedVersion)
                        .isBetween(
                                acknowledged.getOrDefault(key, 0L), written.getOrDefault(key, 0L));
                acknowledged.put(key, storedVersion);
                written.put(key, storedVersion);
            }
        }

        private long read(String key) {
            List<RecordLookup> results = new ArrayList<>();
            shard.engine().read(EngineProbe.key(key), results::add);
            List<Sibling> siblings = results.getFirst().siblings().values();
            assertThat(siblings).hasSizeLessThanOrEqualTo(1);
            return siblings.isEmpty()
                    ? 0
                    : ByteBuffer.wrap(((Content) siblings.getFirst().value()).bytes()).getLong();
        }
    }
}
