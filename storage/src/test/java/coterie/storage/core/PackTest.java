package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.StoredRecord;
import coterie.storage.codec.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.table.Table;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PackTest {

    private static final int MIB = 1 << 20;
    private static final int REPLACEMENTS = 200_000;

    private final Pack pack = new Pack();

    /** What a record puts into a table. */
    private static final class Stored implements SortedTables.Transaction {
        private byte[] chunk = {};
        private byte[] value = {};

        Stored(Packed packed) {
            packed.store(this, Table.RECORDS, new byte[1]);
        }

        @Override
        public void put(Table table, byte[] key, byte[] bytes, int from, int length) {
            chunk = bytes;
            value = Arrays.copyOfRange(bytes, from, from + length);
        }

        @Override
        public void remove(Table table, byte[] key) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void clear(Table table) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void keepsACopyOfWhateverIsAddedOfWhateverLength() {
        Random random = new Random(1);
        List<byte[]> added = new ArrayList<>();
        List<Packed> kept = new ArrayList<>();
        for (int length : new int[] {0, 1, 16_000, 17_000, MIB, 2 * MIB, 3 * MIB, 7, 70_000}) {
            byte[] bytes = new byte[length + 9];
            random.nextBytes(bytes);
            added.add(Arrays.copyOfRange(bytes, 5, 5 + length));
            kept.add(pack.keep(null, bytes, 5, length));
            Arrays.fill(bytes, (byte) 0);
        }
        for (int i = 0; i < kept.size(); i++) {
            assertThat(new Stored(kept.get(i)).value).isEqualTo(added.get(i));
        }
    }

    @Test
    void smallOnesShareArraysThatGrowToTheirBound() {
        SortedSet<Integer> lengths = new TreeSet<>();
        for (int i = 0; i < 40_000; i++) {
            lengths.add(new Stored(pack.keep(null, new byte[1_000], 0, 1_000)).chunk.length);
        }
        assertThat(lengths.first()).isEqualTo(64 << 10);
        assertThat(lengths.last()).isEqualTo(Pack.MAX_CHUNK_BYTES);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 16_384, 300_000, 1_500_000})
    void theArraysTakeLittleMoreThanWhatTheyHold(int length) {
        Set<byte[]> arrays = Collections.newSetFromMap(new IdentityHashMap<>());
        long allocated = 0;
        for (long held = 0; held < 32 * MIB; ) {
            Packed packed = pack.keep(null, new byte[length], 0, length);
            byte[] chunk = new Stored(packed).chunk;
            allocated += arrays.add(chunk) ? chunk.length : 0;
            held += packed.sizeBytes();
            assertThat(allocated).isLessThanOrEqualTo(held * 3 / 2 + (64 << 10));
        }
    }

    @Test
    void aRecordTakesTheRoomOfTheOneBeforeJustIfItFitsAndHarmsNoNeighbour() {
        Property.forAll(
                50,
                Gen.longs(),
                seed -> {
                    Random random = new Random(seed);
                    Map<Integer, Packed> kept = new TreeMap<>();
                    Map<Integer, byte[]> model = new TreeMap<>();
                    for (int step = 0; step < 300; step++) {
                        int key = random.nextInt(20);
                        byte[] bytes = new byte[random.nextInt(4 * Pack.SPARE_BYTES)];
                        random.nextBytes(bytes);
                        Packed before = kept.get(key);
                        Packed after = pack.keep(before, bytes, 0, bytes.length);
                        assertThat(after.equals(before))
                                .isEqualTo(before != null && bytes.length <= before.sizeBytes());
                        kept.put(key, after);
                        model.put(key, bytes);
                    }
                    kept.forEach((key, one) ->
                            assertThat(new Stored(one).value).isEqualTo(model.get(key)));
                });
    }

    private static StoredRecord record(int valueBytes, byte fill) {
        byte[] value = new byte[valueBytes];
        Arrays.fill(value, fill);
        Dot dot = new Dot(new Actor(1, 1), 1);
        Sibling sibling = new Sibling(dot, 0, new Content("a/b", value));
        Siblings siblings = Siblings.of(CausalContext.EMPTY.withVector(dot), List.of(sibling));
        return new StoredRecord(siblings, 3, null, true);
    }

    private Packed keep(@Nullable Image before, StoredRecord record) {
        Output out = new Output();
        RecordCodec.encode(out, record);
        return pack.keep(before, out.array(), 0, out.size());
    }

    @Test
    void aReaderSeesOneRecordOrTheNextAndNoMixture()
            throws ExecutionException, InterruptedException {
        List<StoredRecord> records = List.of(record(4_000, (byte) 1), record(3_000, (byte) 2));
        Packed packed = keep(null, records.getFirst());
        FutureTask<Boolean> writing =
                new FutureTask<>(() ->
                        IntStream.range(0, REPLACEMENTS)
                                .allMatch(i -> packed.equals(keep(packed, records.get(i % 2)))));
        Thread.ofPlatform().start(writing);

        while (!writing.isDone()) {
            assertThat(packed.record()).isIn(records);
        }
        assertThat(writing.get()).isTrue();
    }
}
