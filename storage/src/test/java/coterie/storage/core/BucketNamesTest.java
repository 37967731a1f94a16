package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
import coterie.storage.DropRecord;
import coterie.storage.EngineHarness;
import coterie.storage.ExpectedVersion;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
import coterie.storage.Update;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The buckets of a shard against the keys that it was given, wherever these stand by now. */
final class BucketNamesTest {

    private static final List<String> BUCKETS = List.of("a", "a-", "ab", "b");
    private static final Dot DOT = new Dot(new Actor(1, 1), 1);
    private static final Siblings VALUE =
            Siblings.of(
                    CausalContext.EMPTY.withVector(DOT),
                    List.of(new Sibling(DOT, 0, new Content("a/b", new byte[1]))));

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.WIDE);
    private boolean isDurable;

    private void changeRecord(Key key, boolean isThere) {
        Update update =
                isThere
                        ? new Merge(new SharedRecord(VALUE, 3), false)
                        : new DropRecord(new ExpectedVersion(key, VersionDigest.of(key, VALUE, 3)));
        shard.engine().update(key, update, _ -> isDurable = true);
    }

    private void changeCell(Key key, boolean isListed) {
        CellUpdate<Boolean> update =
                CellUpdate.of(cells -> {
                    cells.put(key, new byte[1], isListed);
                    return true;
                });
        shard.engine()
                .change(
                        EngineHarness.PARTITIONER.of(key),
                        update,
                        CellListener.of(done -> isDurable = done, () -> {}));
    }

    private SortedSet<String> buckets(boolean ofCells) {
        try {
            return ((Engine) shard.engine()).buckets(ofCells);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theyAreThoseOfTheKeysThatAreThere(boolean ofCells) {
        Property.forAll(
                30,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    shard = new SimulatedHarness(EngineHarness.Bounds.WIDE);
                    Set<Key> there = new LinkedHashSet<>();
                    for (int step = 0; step < 100; step++) {
                        String bucket = BUCKETS.get(random.nextInt(BUCKETS.size()));
                        Key key = Key.of(bucket, new byte[] {(byte) ('k' + random.nextInt(3))});
                        boolean comes = random.nextInt(3) == 0;
                        boolean _ = comes ? there.add(key) : there.remove(key);
                        isDurable = false;
                        if (ofCells) {
                            changeCell(key, comes);
                        } else {
                            changeRecord(key, comes);
                        }
                        shard.runUntil(() -> isDurable);
                        if (random.nextInt(10) == 0) {
                            shard.drain();
                        }

                        assertThat(buckets(ofCells))
                                .containsExactlyElementsOf(
                                        there.stream()
                                                .map(Key::bucket)
                                                .distinct()
                                                .sorted()
                                                .toList());
                        assertThat(buckets(!ofCells)).isEmpty();
                    }
                });
    }
}
