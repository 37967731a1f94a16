package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.Input;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.Merge;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Update;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * The laws of merging, over random histories of writes, deletes, touches and expiry on three
 * replicas.
 */
class TouchLawsTest {

    private static final Key KEY = EngineProbe.key("k");
    private static final SiblingLimits LIMITS = new SiblingLimits(4, 1 << 20);

    private static Content value(int number, long expiresAtMillis) {
        return new Content("a/b", new byte[] {(byte) number}, expiresAtMillis);
    }

    private static Change apply(MapReplica replica, Update update) {
        Change change = update.apply(replica.current, replica);
        if (change instanceof Change.Store store) {
            replica.current = new RecordLookup.Found(store.record());
        }
        return change;
    }

    private static Siblings write(
            MapReplica replica, @Nullable CausalContext context, Value value) {
        apply(replica, new CoordinatedWrite(context, value, 0, 3, LIMITS));
        return replica.current.siblings();
    }

    private static Siblings touch(MapReplica replica, Siblings read, long expiresAtMillis) {
        Siblings touched = read.touched(expiresAtMillis, 0, false);
        if (touched != null) {
            apply(replica, new Merge.Touch(new ReplicatedRecord(touched, 3)));
        }
        return replica.current.siblings();
    }

    private static List<Siblings> history(SplittableRandom random) {
        List<MapReplica> replicas =
                List.of(new MapReplica(1), new MapReplica(2), new MapReplica(3));
        List<Siblings> states =
                new ArrayList<>(List.of(write(replicas.getFirst(), null, value(0, 5))));
        for (int step = 0; step < 14; step++) {
            MapReplica replica = replicas.get(random.nextInt(replicas.size()));
            Siblings read = states.get(random.nextInt(states.size()));
            long expiry = random.nextInt(5) == 0 ? Value.NEVER : random.nextInt(1, 9);
            switch (random.nextInt(10)) {
                case 0 -> write(replica, read.context(), Tombstone.TOMBSTONE);
                case 1 -> write(replica, read.context(), value(step, expiry));
                case 2 -> write(replica, null, value(0, expiry));
                case 3 -> apply(replica, new ExpireValues(0, random.nextInt(9)));
                case 4, 5 -> apply(replica, new Merge(new ReplicatedRecord(read, 3), false));
                default -> touch(replica, read, expiry);
            }
            states.add(replica.current.siblings());
        }
        return states;
    }

    @Test
    void mergeIsCommutativeAssociativeAndIdempotentAndDigestsTellStatesApart() {
        Property.forAll(
                500,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    List<Siblings> states = history(random);
                    for (Siblings a : states) {
                        Output out = new Output();
                        VersionCodec.encode(out, a);
                        assertThat(VersionCodec.decodeSiblings(new Input(out.toBytes())))
                                .isEqualTo(a);
                        for (Siblings b : states) {
                            Siblings c = states.get(random.nextInt(states.size()));
                            assertThat(a.merge(b))
                                    .isEqualTo(b.merge(a))
                                    .isEqualTo(a.merge(b).merge(a));
                            assertThat(a.merge(b).merge(c)).isEqualTo(a.merge(b.merge(c)));
                            assertThat(
                                            VersionDigest.of(KEY, a, 3)
                                                    .equals(VersionDigest.of(KEY, b, 3)))
                                    .isEqualTo(a.equals(b));
                        }
                    }
                });
    }

    @Test
    void touchWinsOverWhatItHasReadAndLosesToAConcurrentChange() {
        Property.forAll(
                500,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    for (Siblings read : history(random)) {
                        long expiry = random.nextInt(1, 9);
                        if (!read.isAbsent()) {
                            Siblings touched = touch(new MapReplica(4), read, expiry);
                            Siblings changed =
                                    write(
                                            new MapReplica(5),
                                            read.context(),
                                            random.nextBoolean()
                                                    ? Tombstone.TOMBSTONE
                                                    : value(99, 1));

                            assertThat(
                                            touched.merge(read.withExpiredAsTombstones(9))
                                                    .visibleAt(0, false)
                                                    .values())
                                    .filteredOn(sibling -> !sibling.isTombstone())
                                    .extracting(Sibling::value)
                                    .containsExactlyInAnyOrderElementsOf(renewed(read, expiry));
                            assertThat(Siblings.dotsOf(touched.values()))
                                    .isEqualTo(Siblings.dotsOf(read.values()));
                            assertThat(read.context().covers(touched.context())).isFalse();
                            assertThat(touched.merge(changed).values()).isEqualTo(changed.values());
                        }
                    }
                });
    }

    private static List<Value> renewed(Siblings read, long expiry) {
        return read.values().stream()
                .filter(sibling -> !sibling.isTombstone())
                .<Value>map(sibling -> ((Content) sibling.value()).expiringAt(expiry))
                .distinct()
                .toList();
    }

    @Test
    void touchRenewsNeitherAnExpiredSiblingNorOneThatLastWriteWinsHides() {
        MapReplica replica = new MapReplica(1);
        write(replica, null, value(1, 5));
        write(replica, null, value(2, 50));
        Siblings read = write(replica, null, value(3, 50));

        assertThat(read.touched(90, 10, false).values())
                .map(sibling -> sibling.value().expiresAtMillis())
                .containsExactly(5L, 90L, 90L);
        assertThat(read.touched(90, 10, true).values())
                .map(sibling -> sibling.value().expiresAtMillis())
                .containsExactly(5L, 50L, 90L);
        assertThat(read.touched(90, 50, false)).isNull();
    }

    @Test
    void longestOfConcurrentExtensionsWinsOverManyShortOnes() {
        MapReplica busy = new MapReplica(1);
        Siblings once = touch(new MapReplica(2), write(busy, null, value(0, 100)), 1_000);
        for (int expiry = 110; expiry < 900; expiry += 10) {
            touch(busy, busy.current.siblings(), expiry);
        }

        assertThat(once.merge(busy.current.siblings()).nextExpiryMillis()).isEqualTo(1_000);
    }

    @Test
    void revisionNeverOverflows() {
        Sibling sibling = write(new MapReplica(1), null, value(0, 1)).values().getFirst();
        while (sibling.canBeTouched()) {
            sibling = sibling.touched(sibling.value().hasExpiry() ? Value.NEVER : 1);
            assertThat(sibling.touchRevision()).isPositive();
        }
    }

    @Test
    void repeatedWritesOfAnExpiringValueNeverReachTheLimit() {
        MapReplica replica = new MapReplica(1);
        SplittableRandom random = new SplittableRandom(1);
        long latest = 0;
        for (int i = 0; i < 300; i++) {
            long expiry = random.nextInt(1, 1_000);
            latest = Math.max(latest, expiry);

            assertThat(apply(replica, new CoordinatedWrite(null, value(0, expiry), 0, 3, LIMITS)))
                    .isInstanceOf(Change.Store.class);
            assertThat(replica.current.siblings().visibleAt(0, false).values())
                    .extracting(Sibling::value)
                    .containsExactly(value(0, latest));
        }
    }
}
