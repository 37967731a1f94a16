package coterie.http.keys.body;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ReadOutcome;
import coterie.cluster.message.MessageCodec.KnownMessage;
import coterie.cluster.message.SharingDecoder;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.node.PeerProtocols;
import coterie.replication.replica.ReadReply;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.MapWrites;
import coterie.storage.binary.Output;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.memory.Quota;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DotSource;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.Merge;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Update;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RenderedMapCacheTest {
    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final long START_MILLIS = 1_800_000_000_000L;

    private final Quota quota = new Quota("bytes", 20_000);
    private final RenderedMapCache cache = new RenderedMapCache(quota);

    /** Applies real updates to one key, without a storage engine. */
    private static final class Replica implements DotSource {
        RecordLookup current = RecordLookup.Missing.MISSING;
        private long incarnation;
        private long counter;

        Replica(int number) {
            incarnation = number * 1_000_000L;
        }

        @Override
        public long incarnation() {
            return incarnation;
        }

        @Override
        public long lastCounter() {
            return counter;
        }

        @Override
        public long nextCounter() {
            return ++counter;
        }

        @Override
        public void renewIncarnation() {
            incarnation++;
        }

        Siblings apply(Update update) {
            if (update.apply(current, this) instanceof Change.Store store) {
                current = new RecordLookup.Found(store.record());
            }
            return current.siblings();
        }
    }

    private static MapUpdate adding(int from, int count) {
        List<MapEntry> entries =
                IntStream.range(from, from + count)
                        .mapToObj(i ->
                                switch (i % 4) {
                                    case 0 -> MapEntry.counter("n", "id" + i, i);
                                    case 1 -> MapEntry.register("r" + i, Integer.toString(from));
                                    default -> MapEntry.element("s", "e" + i);
                                })
                        .toList();
        return new MapUpdate(entries, List.of(), List.of(), 1 << 20);
    }

    private static Update write(MapUpdate update, long nowMillis) {
        return MapWrites.of(update, Siblings.NONE, null, nowMillis, 3, nowMillis, 20);
    }

    private static Update write(Value value, long nowMillis) {
        return new CoordinatedWrite(null, value, nowMillis, 3, new SiblingLimits(100, 1 << 20));
    }

    private static Siblings mapOf(int entryCount) {
        return new Replica(1).apply(write(adding(0, entryCount), START_MILLIS));
    }

    @Test
    void viewsAreTheSameWithAndWithoutTheCache() {
        AtomicInteger hits = new AtomicInteger();
        Property.forAll(
                40,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    RenderedMapCache fresh = new RenderedMapCache(new Quota("bytes", 1 << 20));
                    List<Replica> replicas = List.of(new Replica(1), new Replica(2));
                    long nowMillis = START_MILLIS;
                    for (int step = 0; step < 150; step++) {
                        nowMillis += random.nextInt(120_000);
                        changeRandomly(replicas, nowMillis, random);
                        Siblings first = replicas.getFirst().current.siblings();
                        Siblings merged =
                                random.nextInt(8) == 0
                                        ? first.merge(replicas.getLast().current.siblings())
                                        : first;
                        boolean isLastWriteWins = random.nextBoolean();
                        Siblings visible = merged.visibleAt(nowMillis, isLastWriteWins);

                        hits.addAndGet(fresh.find(KEY, visible) == null ? 0 : 1);
                        assertThat(fresh.clientView(KEY, visible))
                                .isEqualTo(MapDocument.clientView(visible));
                    }
                });
        assertThat(hits).hasPositiveValue();
    }

    private static void changeRandomly(
            List<Replica> replicas, long nowMillis, SplittableRandom random) {
        int index = random.nextInt(2);
        Replica replica = replicas.get(index);
        Siblings own = replica.current.siblings();
        Siblings other = replicas.get(1 - index).current.siblings();
        MapUpdate added = adding(random.nextInt(100), random.nextInt(1, 50));
        if (own.isAbsent() && other.isAbsent() && random.nextBoolean()) {
            replicas.forEach(purged -> purged.current = RecordLookup.Missing.MISSING);
            return;
        }
        var _ =
                replica.apply(
                        switch (random.nextInt(12)) {
                            case 0 -> write(Tombstone.TOMBSTONE, nowMillis);
                            case 1 ->
                                    write(
                                            new Content("a/b", new byte[1], nowMillis + 300_000),
                                            nowMillis);
                            case 2 ->
                                    write(
                                            new MapUpdate(
                                                    List.of(), List.of(), List.of("n"), 1 << 20),
                                            nowMillis);
                            case 3, 4 -> write(added.expiringAt(nowMillis + 300_000), nowMillis);
                            case 5, 6 -> write(added, nowMillis);
                            case 7 -> new ExpireValues(own.nextExpiryMillis(), nowMillis);
                            case 8, 9 ->
                                    index == 0
                                            ? fold(replicas, nowMillis)
                                            : write(added, nowMillis);
                            default -> new Merge(new ReplicatedRecord(other, 3), false);
                        });
    }

    /** Only one replica may fold, and only what all replicas have. */
    private static Update fold(List<Replica> replicas, long nowMillis) {
        Siblings merged =
                replicas.getFirst().current.siblings().merge(replicas.getLast().current.siblings());
        replicas.forEach(
                replica -> replica.apply(new Merge(new ReplicatedRecord(merged, 3), false)));
        return new FoldCounters(CounterFolding.listCandidates(merged, null, nowMillis), nowMillis);
    }

    @Test
    void anEqualMapFromAnotherReplicaIsNotRenderedAgain() {
        Siblings view = cache.clientView(KEY, mapOf(100));

        assertThat(cache.clientView(KEY, mapOf(100))).isSameAs(view);
    }

    @Test
    void concurrentReadersOfAChangedMapShareOneRendering() {
        RenderedMapCache large = new RenderedMapCache(new Quota("bytes", 16 << 20));
        for (int entries = 5_000; entries < 5_010; entries++) {
            Siblings map = mapOf(entries);
            List<CompletableFuture<Siblings>> readers =
                    IntStream.range(0, 4)
                            .mapToObj(_ ->
                                    CompletableFuture.supplyAsync(
                                            () -> large.clientView(KEY, map),
                                            Thread.ofPlatform()::start))
                            .toList();

            Siblings first = readers.getFirst().join();
            readers.forEach(reader -> assertThat(reader.join()).isSameAs(first));
        }
    }

    @Test
    void anotherValueUnderTheSameDotIsRenderedAgain() {
        Siblings map = mapOf(100);
        List<Sibling> values = new ArrayList<>(map.values());
        Sibling last = values.removeLast();
        values.add(new Sibling(last.dot(), last.writtenAtMillis(), MapEntry.flag("f").toContent()));
        var _ = cache.clientView(KEY, map);

        assertThat(cache.find(KEY, Siblings.of(map.context(), values))).isNull();
    }

    @Test
    void theQuotaCountsTheLatestViewOfEachKeyAndLimitsThem() {
        Siblings view = cache.clientView(KEY, mapOf(100));
        long usedBytes = quota.used();
        assertThat(usedBytes).isGreaterThan(view.sizeBytes());

        var _ = cache.clientView(KEY, mapOf(200));
        var _ = cache.clientView(KEY, mapOf(100));
        assertThat(quota.used()).isEqualTo(usedBytes);

        for (int i = 0; i < 50; i++) {
            var _ =
                    cache.clientView(
                            Key.of("b", new byte[] {(byte) i}), mapOf(i == 9 ? 4_000 : 100));
            assertThat(quota.used()).isBetween(0L, quota.limit());
        }
    }

    @Test
    void aRepeatedGetHasTheSameResponseAndRendersNothing() {
        try (ApiServer api = new ApiServer(ApiServer.limits(64 << 20), ApiServer.OPEN_ACCESS)) {
            // Small enough to be rendered on the event loop.
            Siblings map = mapOf(1_000);
            RawClient.Response first = get(api, map);
            long start = api.eventLoopAllocatedBytes();
            RawClient.Response repeated = get(api, map);
            long repeatedBytes = api.eventLoopAllocatedBytes() - start;
            RawClient.Response changed = get(api, mapOf(999));
            long changedBytes = api.eventLoopAllocatedBytes() - start - repeatedBytes;

            assertThat(repeated.text()).isEqualTo(first.text()).isNotEqualTo(changed.text());
            for (String name : List.of("ETag", "Coterie-Context", "Content-Type")) {
                assertThat(repeated.header(name)).isEqualTo(first.requiredHeader(name));
            }
            assertThat(repeatedBytes).isLessThan(changedBytes / 3);
        }
    }

    private static RawClient.Response get(ApiServer api, Siblings stored) {
        api.store.nextRead = new ReadOutcome.Read(stored, api.store.receipt(2));
        return api.request("GET", "/v1/kv/b/k");
    }

    @Test
    void readersOfOneStateShareItsDecodingToo() throws Exception {
        SharingDecoder decoder = new SharingDecoder(PeerProtocols.CODEC);
        Set<Siblings> decodings = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Siblings> states = List.of(mapOf(1_000), mapOf(1_001));
        for (int id = 1; id <= 100; id++) {
            ReplicatedRecord record = new ReplicatedRecord(states.get(id / 51), 3);
            ReadReply sent = new ReadReply(id, new Epoch(id), record, id < 100);
            Output out = new Output();
            out.zeros(id);
            PeerProtocols.CODEC.encode(sent, out);

            var decoded = (KnownMessage) decoder.decode(out.array(), id, out.size() - id);
            assertThat(decoded.message()).isEqualTo(sent);
            decodings.add(((ReadReply) decoded.message()).record().siblings());
        }
        // Each garbage collection may cost another decoding.
        assertThat(decodings).hasSizeLessThan(50);
    }
}
