package coterie.storage.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.property.Fuzz;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.codec.TreeChangesCodec;
import coterie.storage.codec.TreeCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.core.memtable.LogEntry;
import coterie.storage.core.memtable.RecordPatch;
import coterie.storage.core.tables.ShardState;
import coterie.storage.table.ExpiryRows;
import coterie.storage.version.Siblings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes the decoders of on-disk data. Most checksums are recomputed after mutation, so that the
 * corrupt bytes reach the decoding logic.
 */
@Tag("fuzzing")
class StoredBytesFuzzTest {

    private static final Key KEY = Key.of("bucket", new byte[] {'k', 0});
    private static final byte[] STATE = new ShardState(1, 2, true, 3, false, 4).encode();

    private static byte[] golden(String name) throws IOException {
        try (InputStream in =
                Objects.requireNonNull(RecordCodec.class.getResourceAsStream(name + ".hex"))) {
            return HexFormat.of()
                    .parseHex(new String(in.readAllBytes(), UTF_8).replaceAll("#.*|\\s", ""));
        }
    }

    private static void fuzz(byte[] validInput, Fuzz.Parser<ByteBuffer> parser) {
        Fuzz.bytes(
                _ -> validInput,
                bytes -> parser.parse(ByteBuffer.wrap(bytes)),
                MalformedException.class);
    }

    private static ByteBuffer withValidChecksum(ByteBuffer bytes) {
        int headerBytes = 1 + Integer.BYTES;
        if (bytes.limit() < headerBytes) {
            return bytes;
        }
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.slice(headerBytes, bytes.limit() - headerBytes));
        return bytes.putInt(1, (int) checksum.getValue());
    }

    @Test
    void valuesAreReadOrRejected() throws IOException {
        fuzz(
                golden("record-1-two-siblings"),
                bytes -> RecordCodec.decode(withValidChecksum(bytes)));
        fuzz(golden("hint-1"), HintCodec::decode);
        fuzz(
                HexFormat.of().parseHex("02000003bb2cc3d80001740107"),
                bytes -> VersionCodec.decodeValue(new Input(bytes)));
        fuzz(golden("trees-1"), bytes -> TreeCodec.decode(withValidChecksum(bytes)));
        fuzz(RegisterRowCodec.encode(STATE), RegisterRowCodec::decode);
        fuzz(STATE, bytes -> ShardState.decode(withValidChecksum(bytes)));
    }

    @Test
    void treeChangesAreReadOrRejected() throws MalformedException {
        String digest = "000000000000000a" + "000000000000000b";
        String key = "026240" + "03632f31";
        String leaves = "01" + "0005" + "8020" + "00" + "01" + "0307" + digest + "010701";
        byte[] changes =
                HexFormat.of().parseHex(leaves + "01" + key + "0103" + digest + "01" + key + "01");
        Output out = new Output();
        TreeChangesCodec.encode(out, TreeChangesCodec.decode(new Input(changes)));
        assertThat(out.toBytes()).isEqualTo(changes);
        fuzz(changes, bytes -> TreeChangesCodec.decode(new Input(bytes)));
    }

    @Test
    void keysAreReadOrRejected() {
        Output hint = new Output();
        KeyCodec.encodeHintKey(hint, new NodeId("n1"), KEY);
        byte[] record = KeyCodec.recordKey(new PartitionId(1), KEY);
        fuzz(hint.toBytes(), KeyCodec::decodeHintKey);
        fuzz(record, KeyCodec::decodeRecordKey);
        Fuzz.bytes(
                _ -> ExpiryRows.key(true, 7, record), ExpiryRows::decode, MalformedException.class);
        fuzz(
                ByteBuffer.allocate(14 + record.length)
                        .putLong(1)
                        .putLong(2)
                        .put(record, 2, record.length - 2)
                        .array(),
                HintCodec::decodeRow);
        fuzz(new byte[] {0, 1, 'b', 0, 'k'}, KeyCodec::decodeListingKey);
        fuzz(new byte[] {0, 1, 1, 'n', 0}, PendingRepairCodec::decode);
    }

    @Test
    void logEntriesAndBackupsAreReadOrRejected() {
        String row = "00" + "0002" + "0102" + "00000003" + "010203";
        String state =
                HexFormat.of().toHexDigits((short) STATE.length) + HexFormat.of().formatHex(STATE);
        fuzz(
                HexFormat.of().parseHex("01" + state + row + row),
                bytes ->
                        LogEntry.decode(
                                bytes,
                                (_, delta) -> delta.partialSiblings(),
                                (_, patch) -> RecordPatch.apply(patch, Siblings.NONE),
                                (_, _, _) -> {}));
        Fuzz.bytes(
                _ -> HexFormat.of().parseHex(row + "06000173" + "0000" + state + "ff"),
                bytes -> ShardCopy.restore(new ByteArrayInputStream(bytes), _ -> {}, false),
                IOException.class);
    }
}
