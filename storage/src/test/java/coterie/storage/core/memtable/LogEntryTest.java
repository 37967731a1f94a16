package coterie.storage.core.memtable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.storage.EngineProbe;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.core.tables.ShardState;
import coterie.storage.map.MapEntry;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.table.Row;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LogEntryTest {

    private static final ShardState STATE =
            new ShardState(0x0123_4567_89AB_CDEFL, 258, false, 0x0304, true, 7);

    /** The format number, the length of the shard state, and the state. */
    private static final String FORMAT_1_HEADER = "01" + "0027" + hex(STATE.encode());

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    private static String hex(ByteBuffer bytes) {
        return hex(Objects.requireNonNull(Row.copyOf(bytes).value()));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String rowHex(int table, String key, String valueHex) {
        return String.format(
                Locale.ROOT,
                "%02x%04x%s%08x%s",
                table,
                key.length(),
                hex(bytes(key)),
                valueHex.length() / 2,
                valueHex);
    }

    private static String removedRowHex(int table, String key) {
        return String.format(
                Locale.ROOT, "%02x%04x%sffffffff", table, key.length(), hex(bytes(key)));
    }

    private static List<String> decodeRows(String hex) throws MalformedException {
        List<String> rows = new ArrayList<>();
        ShardState state =
                LogEntry.decode(
                        ByteBuffer.wrap(HexFormat.of().parseHex(hex)),
                        (_, delta) -> delta.partialSiblings(),
                        (_, _) -> {},
                        (table, key, value) ->
                                rows.add(
                                        table.number()
                                                + " "
                                                + new String(key, StandardCharsets.UTF_8)
                                                + " "
                                                + (value == null ? "removed" : hex(value))));
        assertThat(state).isEqualTo(STATE);
        return rows;
    }

    @Test
    void decodesFormat1() throws MalformedException {
        assertThat(
                        decodeRows(
                                FORMAT_1_HEADER
                                        + rowHex(1, "listed", "")
                                        + rowHex(0, "key", "a1b2")
                                        + removedRowHex(0, "gone")
                                        + rowHex(4, "tombstone", "00")
                                        + removedRowHex(5, "repair")
                                        + rowHex(8, "register", "01")
                                        + rowHex(9, "listed", "")))
                .containsExactly(
                        "1 listed ",
                        "0 key a1b2",
                        "0 gone removed",
                        "4 tombstone 00",
                        "5 repair removed",
                        "8 register 01",
                        "9 listed ");
    }

    @Test
    void encodesFormat1() {
        WriteBatch group = new WriteBatch();
        group.put(EngineProbe.key("k"), bytes("key"), null, RecordLookup.Missing.MISSING);
        group.setListed(bytes("listed"), false);
        Output out = new Output();
        out.zeros(3);
        assertThat(hex(LogEntry.encode(out, group, STATE, _ -> false)))
                .isEqualTo(FORMAT_1_HEADER + removedRowHex(1, "listed") + removedRowHex(0, "key"));
    }

    @Test
    void truncatedEntriesAndUnknownTablesOrFormatsAreRejected() throws MalformedException {
        String complete = FORMAT_1_HEADER + rowHex(0, "key", "a1b2");
        assertThat(decodeRows(complete)).hasSize(1);
        for (int length = 0; length < complete.length(); length += 2) {
            String truncated = complete.substring(0, length);
            if (length != FORMAT_1_HEADER.length()) {
                assertThatThrownBy(() -> decodeRows(truncated))
                        .isInstanceOf(MalformedException.class);
            }
        }
        for (int unknown : new int[] {6, 7, 13, 255}) {
            assertThatThrownBy(() -> decodeRows(FORMAT_1_HEADER + rowHex(unknown, "key", "00")))
                    .isInstanceOf(MalformedException.class);
        }
        assertThatThrownBy(() -> decodeRows("02" + complete.substring(2)))
                .isInstanceOf(MalformedException.class);
    }

    @Test
    void aChangeToALargeMapIsLoggedAsAPatchThatFitsOnlyItsBase() throws MalformedException {
        for (int size : new int[] {100, 1_000, 10_000}) {
            WriteBatch group = new WriteBatch();
            group.put(
                    Key.of("b", new byte[] {1}),
                    new byte[] {1},
                    mapOf(size),
                    new RecordLookup.Found(mapOf(size - 1)));
            ByteBuffer entry = LogEntry.encode(new Output(), group, STATE, _ -> true);

            assertThat(entry.remaining()).isLessThan(150);
            ByteBuffer patch = patchesIn(entry).getFirst();
            assertThat(RecordPatch.apply(patch, mapOf(size - 1).siblings())).isEqualTo(mapOf(size));
            assertThat(RecordPatch.apply(patch, mapOf(size - 2).siblings())).isNull();
            assertThat(patchesIn(LogEntry.encode(new Output(), group, STATE, _ -> false)))
                    .isEmpty();
        }
    }

    private static List<ByteBuffer> patchesIn(ByteBuffer entry) throws MalformedException {
        List<ByteBuffer> patches = new ArrayList<>();
        LogEntry.decode(entry, (_, _) -> null, (_, patch) -> patches.add(patch), (_, _, _) -> {});
        return patches;
    }

    private static StoredRecord mapOf(int size) {
        Actor actor = new Actor(1, 1);
        List<Sibling> flags =
                IntStream.rangeClosed(1, size)
                        .mapToObj(i ->
                                new Sibling(
                                        new Dot(actor, i), 0, MapEntry.flag("f" + i).toContent()))
                        .toList();
        return new StoredRecord(
                Siblings.of(CausalContext.EMPTY.withAllUpTo(flags.getLast().dot()), flags),
                3,
                actor,
                true);
    }
}
