package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import coterie.ring.Key;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.RecordCodec;
import coterie.storage.core.memtable.LogEntry;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.CoordinatedWriteTest;
import coterie.storage.update.Merge;
import coterie.storage.update.Observation;
import coterie.storage.update.RemovalPolicy;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Update;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The bytes of a value that an update {@linkplain Update#replaces replaces} cannot matter. */
class ReplacedValueTest {
    private static final Key KEY = EngineProbe.key("k");

    private record Example(StoredRecord stored, Update update) {}

    @Test
    void anUpdateHasTheSameResultWithoutTheBytesThatItReplaces() {
        AtomicInteger skipped = new AtomicInteger();
        Property.forAll(
                50_000,
                ReplacedValueTest::example,
                example -> {
                    StoredRecord whole = example.stored();
                    StoredRecord partial = decode(whole, example.update()::replaces);
                    skipped.addAndGet(partial.equals(whole) ? 0 : 1);

                    assertThat(result(example.update(), partial))
                            .isEqualTo(result(example.update(), whole));
                    assertThat(VersionDigest.of(KEY, partial.siblings(), 3))
                            .isEqualTo(VersionDigest.of(KEY, whole.siblings(), 3));
                    assertThat(partial.siblings().nextExpiryMillis())
                            .isEqualTo(whole.siblings().nextExpiryMillis());
                });
        assertThat(skipped).hasPositiveValue();
    }

    @Test
    void aSkippedValueCannotBeStoredOrSent() {
        StoredRecord partial = decode(recordOf(new Content("a/b", new byte[1])), _ -> true);

        assertThatIllegalStateException().isThrownBy(() -> LogEntry.toRow(partial));
    }

    @Test
    void aMapEntryIsNeverSkipped() {
        StoredRecord map = recordOf(new Content(Content.MAP_ENTRY_TYPE, new byte[8]));

        assertThat(decode(map, _ -> true)).isEqualTo(map);
    }

    private static StoredRecord recordOf(Value value) {
        Sibling sibling = new Sibling(new Dot(new Actor(1, 1), 1), 0, value);
        return new StoredRecord(Siblings.NONE.write(CausalContext.EMPTY, sibling), 3, null, true);
    }

    private static StoredRecord decode(StoredRecord record, Predicate<Dot> isReplaced) {
        try {
            return RecordCodec.decode(LogEntry.toRow(record), isReplaced);
        } catch (MalformedException e) {
            throw new AssertionError(e);
        }
    }

    private static Object result(Update update, StoredRecord record) {
        try {
            return update.apply(
                    new RecordLookup.Found(record),
                    new CoordinatedWriteTest.SequentialDotSource(9));
        } catch (DivergedException _) {
            return "diverged";
        }
    }

    /** The ranges are small, so that dots, values and limits often coincide. */
    private static Example example(RandomGenerator random) {
        Update update =
                random.nextBoolean()
                        ? new Merge(new ReplicatedRecord(siblings(random), 3), false)
                        : new CoordinatedWrite(
                                random.nextInt(5) == 0 ? null : context(random),
                                value(random),
                                0,
                                3,
                                new SiblingLimits(random.nextInt(1, 4), random.nextInt(1, 8)),
                                random.nextInt(5) == 0,
                                context(random),
                                random.nextInt(4),
                                random.nextInt(5) == 0,
                                attempt(random),
                                RemovalPolicy.LOCAL,
                                Observation.NONE,
                                false);
        return new Example(new StoredRecord(siblings(random), 3, null, true), update);
    }

    private static Siblings siblings(RandomGenerator random) {
        List<Dot> dots =
                Stream.generate(() -> dot(random)).limit(random.nextInt(1, 3)).distinct().toList();
        return Siblings.of(
                context(random).join(CausalContext.of(dots, List.of())),
                dots.stream()
                        .map(dot -> new Sibling(dot, 0, value(random), 0, attempt(random)))
                        .toList());
    }

    private static CausalContext context(RandomGenerator random) {
        return CausalContext.of(
                Stream.generate(() -> dot(random)).limit(random.nextInt(3)).toList(),
                Stream.generate(() -> dot(random)).limit(random.nextInt(2)).toList());
    }

    private static Dot dot(RandomGenerator random) {
        return new Dot(new Actor(random.nextInt(1, 3), 1), random.nextInt(1, 5));
    }

    private static Value value(RandomGenerator random) {
        return random.nextInt(6) == 0
                ? Tombstone.TOMBSTONE
                : new Content(
                        "a/b",
                        new byte[random.nextInt(5)],
                        random.nextBoolean() ? Value.NEVER : random.nextInt(1, 6));
    }

    private static @Nullable Attempt attempt(RandomGenerator random) {
        return random.nextBoolean() ? null : new Attempt(7, random.nextInt(1, 4));
    }
}
