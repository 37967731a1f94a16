package coterie.storage.core;

import static coterie.storage.RegisterRowProbe.MISSING;
import static coterie.storage.RegisterRowProbe.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.RegisterRowProbe;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.core.runtime.Durability;
import coterie.storage.row.RegisterRows;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.update.UpdateOutcome;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * Runs random updates of register rows, flushes, shutdowns and crashes (some during a sync) against
 * an in-memory model. Every result must match the model. After a crash, the state must reflect a
 * prefix of the updates that includes all acknowledged ones.
 */
class RegisterRowModelTest {

    private static final int KEYS = 8;
    private static final int RESTARTS = 6;
    private static final int STEPS = 60;

    @Test
    void acknowledgedUpdatesSurviveRandomFlushesAndCrashes() {
        Property.forAll(300, Gen.longs(), seed -> new Run(seed).run());
    }

    private static String name(Key key) {
        return new String(key.bytes(), StandardCharsets.UTF_8);
    }

    /**
     * The expected contents of all rows.
     *
     * @param rows the content for each key; the partition-wide rows are named "partition0" and
     *     "partition1"
     * @param listed the keys that appear in listings
     */
    private record Model(TreeMap<String, String> rows, TreeSet<String> listed) {

        Model copy() {
            return new Model(new TreeMap<>(rows), new TreeSet<>(listed));
        }

        String get(String name) {
            return rows.getOrDefault(name, MISSING);
        }

        /** Changes the model, and returns the equivalent change for the engine. */
        Consumer<RegisterRows> remove(Key key) {
            rows.remove(name(key));
            listed.remove(name(key));
            return engineRows -> engineRows.remove(key);
        }

        Consumer<RegisterRows> put(
                Key key, String partitionRowName, String text, boolean isListed) {
            rows.put(name(key), text);
            rows.put(partitionRowName, text);
            listed.remove(name(key));
            if (isListed) {
                listed.add(name(key));
            }
            return engineRows -> {
                engineRows.put(key, bytes(text), isListed);
                engineRows.putPartitionRow(bytes(text));
            };
        }
    }

    private static final class Run {

        private final SplittableRandom random;
        private final SimulatedHarness shard;
        private final RegisterRowProbe probe;

        /**
         * The states that may be on disk, by update number, from the last acknowledged update on.
         */
        private final NavigableMap<Long, Model> possibleStates =
                new TreeMap<>(Map.of(0L, new Model(new TreeMap<>(), new TreeSet<>())));

        private long updateNumber;

        Run(long seed) {
            random = new SplittableRandom(seed);
            Durability durability = random.nextBoolean() ? Durability.SYNC : Durability.ASYNC;
            shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS, durability, 4_000, seed);
            probe = new RegisterRowProbe(shard);
        }

        void run() {
            for (int restart = 0; restart < RESTARTS; restart++) {
                for (int step = random.nextInt(STEPS); step > 0; step--) {
                    step();
                }
                if (random.nextInt(4) == 0) {
                    shard.restart();
                    assertThat(possibleStates).as("updates that were not acknowledged").hasSize(1);
                } else {
                    shard.crash();
                }
                Model recovered = readEngineState();
                assertThat(possibleStates).containsValue(recovered);
                possibleStates.clear();
                possibleStates.put(updateNumber, recovered);
            }
        }

        private void step() {
            switch (random.nextInt(8)) {
                case 0 -> shard.requestFlush();
                case 1, 2, 3 -> {
                    for (int i = random.nextInt(6); i > 0 && shard.step(); i--) {}
                }
                default -> update(EngineProbe.key("k" + random.nextInt(KEYS)));
            }
        }

        private void update(Key key) {
            PartitionId partition = EngineHarness.PARTITIONER.of(key);
            String partitionRowName = "partition" + partition.value();
            Model after = possibleStates.lastEntry().getValue().copy();
            List<String> before = List.of(after.get(partitionRowName), after.get(name(key)));
            String text = ++updateNumber + "x".repeat(random.nextInt(900));
            Consumer<RegisterRows> change =
                    switch (random.nextInt(5)) {
                        case 0 -> _ -> {};
                        case 1 -> after.remove(key);
                        default -> after.put(key, partitionRowName, text, random.nextBoolean());
                    };
            Function<RegisterRows, List<String>> update =
                    rows -> {
                        String partitionContent = RegisterRowProbe.text(rows.partitionRow());
                        String keyContent = RegisterRowProbe.text(rows.get(key));
                        change.accept(rows);
                        return List.of(partitionContent, keyContent);
                    };
            possibleStates.put(updateNumber, after);
            shard.engine()
                    .updateRegisters(
                            partition,
                            RegisterRowUpdate.of(text.length(), false, update),
                            new VerifyingListener(before, updateNumber));
        }

        /**
         * Checks an update's result. Once the update is acknowledged, earlier states are no longer
         * possible.
         */
        private final class VerifyingListener implements RegisterUpdateListener<List<String>> {

            private final List<String> before;
            private final long update;

            VerifyingListener(List<String> before, long update) {
                this.before = before;
                this.update = update;
            }

            @Override
            public void onDurable(List<String> actual) {
                assertThat(actual).isEqualTo(before);
                possibleStates.headMap(update).clear();
            }

            @Override
            public void onFailed(UpdateOutcome outcome) {
                throw new AssertionError(outcome);
            }
        }

        /**
         * Reads the engine's state through scans and listings, and checks that point reads agree.
         */
        private Model readEngineState() {
            Model recovered = new Model(new TreeMap<>(), new TreeSet<>());
            for (PartitionId partition : EngineHarness.PARTITIONER.all()) {
                for (RegisterRowScan.Entry entry : probe.scanAll(partition, 3, 1_000)) {
                    recovered.rows().put(name(entry.key()), RegisterRowProbe.text(entry.row()));
                }
                recovered.listed().addAll(probe.listAll(partition, "b", "k", 3));
            }
            for (int i = 0; i < KEYS; i++) {
                Key key = EngineProbe.key("k" + i);
                List<String> read = probe.read(key);
                String partitionRowName = "partition" + EngineHarness.PARTITIONER.of(key).value();
                assertThat(read.getLast()).isEqualTo(recovered.get(name(key)));
                if (!read.getFirst().equals(MISSING)) {
                    recovered.rows().put(partitionRowName, read.getFirst());
                }
            }
            return recovered;
        }
    }
}
