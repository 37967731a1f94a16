package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RangeScan;
import coterie.storage.update.Update;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;

/** Compares range scans of records and register rows with a sorted map. */
final class RangeModel {

    private static final List<String> BUCKETS = List.of("a", "a@", "~a@");
    private static final byte[] ALPHABET = {0, '/', '0', (byte) 0xFF};

    private final SplittableRandom random = new SplittableRandom(1);
    private final SortedMap<Key, String> registers = new TreeMap<>();
    private final SortedMap<Key, Siblings> records = new TreeMap<>();
    private final EngineProbe engineProbe;
    private final RegisterRowProbe registerProbe;

    RangeModel(EngineHarness harness) {
        this.engineProbe = new EngineProbe(harness);
        this.registerProbe = new RegisterRowProbe(harness);
    }

    private byte[] randomBytes(int minLength, int maxLength) {
        byte[] bytes = new byte[random.nextInt(minLength, maxLength + 1)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = ALPHABET[random.nextInt(ALPHABET.length)];
        }
        return bytes;
    }

    private byte[] randomKeyBytes() {
        byte[] start = randomBytes(1, 3);
        byte[] name =
                Arrays.copyOf(start, random.nextInt(8) == 0 ? Key.MAX_KEY_BYTES : start.length);
        Arrays.fill(name, start.length, name.length, (byte) 0xFF);
        return name;
    }

    private String randomBucket() {
        return BUCKETS.get(random.nextInt(BUCKETS.size()));
    }

    void applyRandomChange() {
        Key key = Key.of(randomBucket(), randomKeyBytes());
        String text = random.nextInt(4) == 0 ? null : "v" + random.nextInt();
        registers.compute(key, (_, _) -> text);
        registerProbe.update(
                EngineHarness.PARTITIONER.of(key),
                text == null ? RegisterRowProbe.remove(key) : RegisterRowProbe.put(key, text));
        Update update =
                text == null && records.containsKey(key)
                        ? EngineProbe.delete()
                        : EngineProbe.write(null, "v");
        records.put(key, engineProbe.store(key, update).siblings());
    }

    void checkRandomRange() {
        KeyRange range =
                new KeyRange(
                        randomBucket(),
                        PartitionId.of(random.nextInt(2)),
                        randomBytes(0, 2),
                        random.nextInt(3) == 0 ? randomKeyBytes() : null,
                        random.nextInt(3) == 0 ? randomKeyBytes() : null,
                        random.nextBoolean());
        int maxRows = random.nextInt(1, 6);
        long maxBytes = random.nextLong(1, 500);
        assertThat(
                        readAllPages(
                                range,
                                maxRows,
                                remainingRange ->
                                        engineProbe
                                                .scan(
                                                        new RangeScan.OfRegisters(
                                                                remainingRange,
                                                                maxRows,
                                                                maxBytes,
                                                                DeletedRun.DISABLED,
                                                                RegisterRowProbe.TOMBSTONES))
                                                .page()))
                .map(entry -> Map.entry(entry.key(), RegisterRowProbe.text(valueOf(entry))))
                .isEqualTo(within(range, registers));
        assertThat(
                        readAllPages(
                                range,
                                maxRows,
                                remainingRange ->
                                        engineProbe.scan(
                                                new RangeScan.OfRecords(
                                                        remainingRange,
                                                        maxRows,
                                                        maxBytes,
                                                        DeletedRun.DISABLED))))
                .map(entry -> Map.entry(entry.key(), valueOf(entry).siblings()))
                .isEqualTo(within(range, records));
    }

    private <E> List<E> readAllPages(
            KeyRange range, int maxRows, Function<KeyRange, Page<E, Key>> scan) {
        List<E> entries = new ArrayList<>();
        for (KeyRange remainingRange = range;
                remainingRange != null && entries.size() <= records.size(); ) {
            Page<E, Key> page = scan.apply(remainingRange);
            assertThat(page.entries()).hasSizeLessThanOrEqualTo(maxRows);
            entries.addAll(page.entries());
            remainingRange =
                    page.resumeAfter() == null
                            ? null
                            : remainingRange.after(page.resumeAfter().bytes());
        }
        return entries;
    }

    private static <V> List<Map.Entry<Key, V>> within(KeyRange range, SortedMap<Key, V> model) {
        List<Map.Entry<Key, V>> entries =
                model.entrySet().stream().filter(entry -> contains(range, entry.getKey())).toList();
        return range.reverse() ? entries.reversed() : entries;
    }

    private static boolean contains(KeyRange range, Key key) {
        int mismatch = Arrays.mismatch(range.prefix(), key.bytes());
        return key.bucket().equals(range.bucket())
                && EngineHarness.PARTITIONER.of(key).equals(range.partition())
                && (mismatch < 0 || mismatch == range.prefix().length)
                && (range.from() == null || Arrays.compareUnsigned(key.bytes(), range.from()) >= 0)
                && (range.before() == null
                        || Arrays.compareUnsigned(key.bytes(), range.before()) < 0);
    }

    static <V> V valueOf(RangeEntry<V> entry) {
        return ((RangeEntry.Stored<V>) entry).value();
    }
}
