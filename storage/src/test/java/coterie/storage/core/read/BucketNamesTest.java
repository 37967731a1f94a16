package coterie.storage.core.read;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.core.Engine;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Merge;
import coterie.storage.update.Update;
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

/** Checks a shard's list of buckets against its keys, both before and after they are flushed. */
final class BucketNamesTest {

    private static final List<String> BUCKETS = List.of("a", "a-", "ab", "b");
    private static final Dot DOT = new Dot(new Actor(1, 1), 1);
    private static final Siblings VALUE =
            Siblings.of(
                    CausalContext.EMPTY.withAllUpTo(DOT),
                    List.of(new Sibling(DOT, 0, new Content("a/b", new byte[1]))));

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
    private boolean isDurable;

    private void changeRecord(Key key, boolean isPresent) {
        Update update =
                isPresent
                        ? new Merge(new ReplicatedRecord(VALUE, 3), false)
                        : new DropRecord(new ExpectedVersion(key, VersionDigest.of(key, VALUE, 3)));
        shard.engine().update(key, update, _ -> isDurable = true);
    }

    private void changeRegister(Key key, boolean isListed) {
        RegisterRowUpdate<Boolean> update =
                RegisterRowUpdate.of(rows -> {
                    rows.put(key, new byte[1], isListed);
                    return true;
                });
        shard.engine()
                .updateRegisters(
                        EngineHarness.PARTITIONER.of(key),
                        update,
                        RegisterUpdateListener.of(done -> isDurable = done, () -> {}));
    }

    private SortedSet<String> buckets(boolean forRegisters) {
        try {
            return ((Engine) shard.engine()).buckets(forRegisters);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void bucketListMatchesTheStoredKeys(boolean forRegisters) {
        Property.forAll(
                30,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);
                    Set<Key> presentKeys = new LinkedHashSet<>();
                    for (int step = 0; step < 100; step++) {
                        String bucket = BUCKETS.get(random.nextInt(BUCKETS.size()));
                        Key key = Key.of(bucket, new byte[] {(byte) ('k' + random.nextInt(3))});
                        boolean isAdded = random.nextInt(3) == 0;
                        boolean _ = isAdded ? presentKeys.add(key) : presentKeys.remove(key);
                        isDurable = false;
                        if (forRegisters) {
                            changeRegister(key, isAdded);
                        } else {
                            changeRecord(key, isAdded);
                        }
                        shard.runUntil(() -> isDurable);
                        if (random.nextInt(10) == 0) {
                            shard.requestFlush();
                        }

                        assertThat(buckets(forRegisters))
                                .containsExactlyElementsOf(
                                        presentKeys.stream()
                                                .map(Key::bucket)
                                                .distinct()
                                                .sorted()
                                                .toList());
                        assertThat(buckets(!forRegisters)).isEmpty();
                    }
                });
    }
}
