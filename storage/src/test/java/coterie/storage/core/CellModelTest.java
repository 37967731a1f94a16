package coterie.storage.core;

import static coterie.storage.CellProbe.MISSING;
import static coterie.storage.CellProbe.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.CellListener;
import coterie.storage.CellProbe;
import coterie.storage.CellScan;
import coterie.storage.Cells;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.UpdateOutcome;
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
 * Random updates of cells, drains, shutdowns and crashes, some in the middle of a sync, against
 * maps. Every answer is what the maps would give; after a crash there is what some prefix of the
 * updates has left, with all that were answered in it.
 */
class CellModelTest {

    private static final int KEYS = 8;
    private static final int LIVES = 6;
    private static final int STEPS = 60;

    @Test
    void whateverHappensNothingAnsweredIsLost() {
        Property.forAll(300, Gen.longs(), seed -> new Run(seed).run());
    }

    private static String name(Key key) {
        return new String(key.bytes(), StandardCharsets.UTF_8);
    }

    /**
     * What all cells hold.
     *
     * @param cells by name, the partitions' own as "own0" and "own1"
     * @param listed the names of the keys that a listing shows
     */
    private record Model(TreeMap<String, String> cells, TreeSet<String> listed) {

        Model copy() {
            return new Model(new TreeMap<>(cells), new TreeSet<>(listed));
        }

        String at(String name) {
            return cells.getOrDefault(name, MISSING);
        }

        /** Makes a change, and returns the same one of real cells. */
        Consumer<Cells> remove(Key key) {
            cells.remove(name(key));
            listed.remove(name(key));
            return real -> real.remove(key);
        }

        Consumer<Cells> put(Key key, String own, String text, boolean isListed) {
            cells.put(name(key), text);
            cells.put(own, text);
            listed.remove(name(key));
            if (isListed) {
                listed.add(name(key));
            }
            return real -> {
                real.put(key, bytes(text), isListed);
                real.putOwn(bytes(text));
            };
        }
    }

    private static final class Run {

        private final SplittableRandom random;
        private final SimulatedHarness shard;
        private final CellProbe probe;

        /** What may be on disk: as of the last answer, and after each update since, by number. */
        private final NavigableMap<Long, Model> possible =
                new TreeMap<>(Map.of(0L, new Model(new TreeMap<>(), new TreeSet<>())));

        private long number;

        Run(long seed) {
            random = new SplittableRandom(seed);
            Durability durability = random.nextBoolean() ? Durability.SYNC : Durability.ASYNC;
            shard = new SimulatedHarness(EngineHarness.Bounds.WIDE, durability, 4_000, seed);
            probe = new CellProbe(shard);
        }

        void run() {
            for (int life = 0; life < LIVES; life++) {
                for (int step = random.nextInt(STEPS); step > 0; step--) {
                    step();
                }
                if (random.nextInt(4) == 0) {
                    shard.restart();
                    assertThat(possible).as("updates that were not answered").hasSize(1);
                } else {
                    shard.crash();
                }
                Model found = found();
                assertThat(possible).containsValue(found);
                possible.clear();
                possible.put(number, found);
            }
        }

        private void step() {
            switch (random.nextInt(8)) {
                case 0 -> shard.drain();
                case 1, 2, 3 -> {
                    for (int i = random.nextInt(6); i > 0 && shard.step(); i--) {}
                }
                default -> update(EngineProbe.key("k" + random.nextInt(KEYS)));
            }
        }

        private void update(Key key) {
            PartitionId partition = EngineHarness.PARTITIONER.of(key);
            String own = "own" + partition.value();
            Model after = possible.lastEntry().getValue().copy();
            List<String> before = List.of(after.at(own), after.at(name(key)));
            String text = ++number + "x".repeat(random.nextInt(900));
            Consumer<Cells> change =
                    switch (random.nextInt(5)) {
                        case 0 -> _ -> {};
                        case 1 -> after.remove(key);
                        default -> after.put(key, own, text, random.nextBoolean());
                    };
            Function<Cells, List<String>> update =
                    cells -> {
                        String seenOwn = CellProbe.text(cells.own());
                        String seen = CellProbe.text(cells.get(key));
                        change.accept(cells);
                        return List.of(seenOwn, seen);
                    };
            possible.put(number, after);
            shard.engine()
                    .change(
                            partition,
                            new CellProbe.Edit<>(update, text.length(), false),
                            new Expecting(before, number));
        }

        /** Hears of an update, after which no earlier state may be found. */
        private final class Expecting implements CellListener<List<String>> {

            private final List<String> before;
            private final long update;

            Expecting(List<String> before, long update) {
                this.before = before;
                this.update = update;
            }

            @Override
            public void durable(List<String> seen) {
                assertThat(seen).isEqualTo(before);
                possible.headMap(update).clear();
            }

            @Override
            public void failed(UpdateOutcome outcome) {
                throw new AssertionError(outcome);
            }
        }

        /** What is read, scanned and listed, which must agree. */
        private Model found() {
            Model found = new Model(new TreeMap<>(), new TreeSet<>());
            for (PartitionId partition : EngineHarness.PARTITIONER.all()) {
                for (CellScan.Entry entry : probe.scanAll(partition, 3, 1_000)) {
                    found.cells().put(name(entry.key()), CellProbe.text(entry.cell()));
                }
                found.listed().addAll(probe.listAll(partition, "b", "k", 3));
            }
            for (int i = 0; i < KEYS; i++) {
                Key key = EngineProbe.key("k" + i);
                List<String> read = probe.read(key);
                String own = "own" + EngineHarness.PARTITIONER.of(key).value();
                assertThat(read.getLast()).isEqualTo(found.at(name(key)));
                if (!read.getFirst().equals(MISSING)) {
                    found.cells().put(own, read.getFirst());
                }
            }
            return found;
        }
    }
}
