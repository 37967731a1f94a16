package coterie.storage.core.tables;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.MapWrites;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.Engine;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.runtime.Durability;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.memory.Quota;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.Merge;
import coterie.storage.update.Purge;
import coterie.storage.update.Update;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DecodedMapCacheTest {
    private static final Key KEY = EngineProbe.key("k");
    private static final List<Key> KEYS = List.of(KEY, EngineProbe.key("l"), EngineProbe.key("m"));
    private static final long START_MILLIS = 1_800_000_000_000L;

    /** An engine with a cache of this size. */
    private static final class Shard {
        final SimulatedHarness harness;
        final Quota quota;

        Shard(long cacheBytes, long seed) {
            harness =
                    new SimulatedHarness(
                            EngineHarness.Bounds.GENEROUS, Durability.SYNC, 16 << 20, seed);
            quota = new Quota("bytes", cacheBytes);
            harness.engine().setMapCacheQuota(quota);
        }

        void update(Key key, Update update) {
            var _ = new EngineProbe(harness).update(key, update);
        }

        void flush() {
            harness.requestFlush();
            harness.runUntil(() -> !((Engine) harness.engine()).buffers().hasUnflushedEntries());
        }

        boolean corrupt(Key key) {
            return harness.disk().corrupt(EngineHarness.PARTITIONER.of(key), key);
        }

        /** Returns nothing if the shard has stopped. */
        List<RecordLookup> tryRead(Key key) {
            List<RecordLookup> results = new ArrayList<>();
            harness.engine().read(key, results::add);
            return results;
        }

        RecordLookup read(Key key) {
            return tryRead(key).getFirst();
        }
    }

    private static MapUpdate adding(int from, int count) {
        List<MapEntry> entries =
                IntStream.range(from, from + count)
                        .mapToObj(i ->
                                i % 4 == 0
                                        ? MapEntry.counter("n", "id" + i, i)
                                        : MapEntry.element("s", "e" + i))
                        .toList();
        return new MapUpdate(entries, List.of(), List.of(), 1 << 20);
    }

    private static Update write(MapUpdate update, long nowMillis) {
        return MapWrites.of(update, Siblings.NONE, null, nowMillis, 3, nowMillis, 20);
    }

    private static Shard withFlushedMap(long cacheBytes) {
        Shard shard = new Shard(cacheBytes, 1);
        shard.update(KEY, write(adding(0, 100), START_MILLIS));
        shard.flush();
        return shard;
    }

    @Test
    void readsAreTheSameWithAndWithoutTheCache() {
        AtomicInteger cachingSteps = new AtomicInteger();
        AtomicInteger corruptions = new AtomicInteger();
        AtomicInteger purges = new AtomicInteger();
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Shard cached = new Shard(random.nextInt(10_000, 80_000), seed);
                    Shard uncached = new Shard(0, seed);
                    Shard peer = new Shard(0, seed + 1);
                    long nowMillis = START_MILLIS;
                    for (int step = 0; step < 100; step++) {
                        nowMillis += random.nextInt(120_000);
                        Key key = KEYS.get(random.nextInt(KEYS.size()));
                        RecordLookup before = uncached.read(key);
                        int choice = random.nextInt(20);
                        if (choice < 4) {
                            cached.flush();
                            uncached.flush();
                        } else if (choice == 4) {
                            boolean isCorrupt = uncached.corrupt(key);
                            assertThat(cached.corrupt(key)).isEqualTo(isCorrupt);
                            corruptions.addAndGet(isCorrupt ? 1 : 0);
                        } else {
                            Update update = randomUpdate(key, before, peer, nowMillis, random);
                            cached.update(key, update);
                            uncached.update(key, update);
                            purges.addAndGet(update instanceof Purge ? 1 : 0);
                        }
                        for (Key read : KEYS) {
                            assertThat(cached.read(read)).isEqualTo(uncached.read(read));
                            assertThat(cached.read(read)).isEqualTo(uncached.read(read));
                        }
                        assertThat(cached.quota.used()).isBetween(0L, cached.quota.limit());
                        cachingSteps.addAndGet(cached.quota.used() > 0 ? 1 : 0);
                    }
                    cached.harness.engine().setMapCacheQuota(new Quota("bytes", 0));
                    assertThat(cached.quota.used()).isZero();
                });
        assertThat(List.of(cachingSteps, corruptions, purges)).allMatch(count -> count.get() > 0);
    }

    private static Update randomUpdate(
            Key key, RecordLookup current, Shard peer, long nowMillis, SplittableRandom random) {
        if (current instanceof RecordLookup.Found(StoredRecord record)
                && Purge.hasOnlyTombstones(record)) {
            return new Purge(ExpectedVersion.of(key, record));
        }
        Siblings siblings = current.siblings();
        MapUpdate added = adding(random.nextInt(200), random.nextInt(1, 100));
        return switch (random.nextInt(8)) {
            case 0 -> EngineProbe.delete();
            case 1 -> new ExpireValues(siblings.nextExpiryMillis(), nowMillis);
            case 2 ->
                    new FoldCounters(
                            CounterFolding.listCandidates(siblings, null, nowMillis), nowMillis);
            case 3 -> {
                peer.update(key, write(added, nowMillis));
                yield new Merge(new ReplicatedRecord(peer.read(key).siblings(), 3), false);
            }
            case 4 -> write(added.expiringAt(nowMillis + 200_000), nowMillis);
            default -> write(added, nowMillis);
        };
    }

    @Test
    void anUnchangedMapIsDecodedOnceWhereverItsRowIs() {
        Shard shard = new Shard(1 << 20, 1);
        shard.update(KEY, write(adding(0, 100), START_MILLIS));
        Siblings first = shard.read(KEY).siblings();
        assertThat(shard.read(KEY).siblings()).isSameAs(first);

        shard.flush();
        assertThat(shard.read(KEY).siblings()).isSameAs(first);
        assertThat(shard.quota.used()).isGreaterThan(first.heapBytes());

        shard.update(KEY, EngineProbe.delete());
        assertThat(shard.quota.used()).isZero();
    }

    @Test
    void theLeastRecentlyReadMapIsEvicted() {
        Shard measured = withFlushedMap(1 << 20);
        var _ = measured.read(KEY);
        Shard shard = new Shard(measured.quota.used() * 5 / 2, 1);
        KEYS.forEach(key -> shard.update(key, write(adding(0, 100), START_MILLIS)));
        Siblings hot = shard.read(KEY).siblings();
        Siblings cold = shard.read(KEYS.get(1)).siblings();
        var _ = shard.read(KEY);
        var _ = shard.read(KEYS.get(2));

        assertThat(shard.read(KEY).siblings()).isSameAs(hot);
        assertThat(shard.read(KEYS.get(1)).siblings()).isEqualTo(cold).isNotSameAs(cold);
    }

    @Test
    void plainValuesAndMapsBeyondTheQuotaAreNotCached() {
        Shard shard = withFlushedMap(5_000);
        shard.update(KEYS.get(1), EngineProbe.write(null, "x".repeat(2_000)));
        KEYS.forEach(shard::read);

        assertThat(shard.quota.used()).isZero();
    }

    @Test
    void aReadFindsThatTheRowOfACachedMapIsCorrupt() {
        Shard shard = withFlushedMap(1 << 20);
        assertThat(shard.read(KEY).verified()).isTrue();

        assertThat(shard.corrupt(KEY)).isTrue();
        assertThat(shard.read(KEY)).isEqualTo(RecordLookup.Corrupt.CORRUPT);
    }

    @Test
    void aReadFindsThatTheRowOfACachedMapHasVanished() {
        Shard shard = withFlushedMap(1 << 20);
        ((Engine) shard.harness.engine()).enableChecksums();
        shard.harness.runUntil(shard.harness.engine()::hasAllChecksums);
        assertThat(shard.read(KEY).verified()).isTrue();

        shard.harness
                .disk()
                .loseRow(
                        ShardTable.RECORDS,
                        KeyCodec.recordKey(EngineHarness.PARTITIONER.of(KEY), KEY));
        assertThat(shard.tryRead(KEY)).isEmpty();
        assertThat(shard.harness.engine().corruption()).isNotNull();
    }
}
