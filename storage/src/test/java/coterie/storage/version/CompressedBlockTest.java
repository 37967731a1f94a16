package coterie.storage.version;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.ReplicatedRecord;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CompressedBlockTest {
    private final SplittableRandom random = new SplittableRandom(1);

    private Content json(int length) {
        StringBuilder text = new StringBuilder();
        while (text.length() < length) {
            text.append("{\"name\":\"Zürich\",\"population\":")
                    .append(random.nextInt())
                    .append("},");
        }
        return new Content(
                "application/json", Arrays.copyOf(text.toString().getBytes(UTF_8), length));
    }

    private static Siblings siblings(Content... values) {
        List<Sibling> siblings = new ArrayList<>();
        for (Content value : values) {
            siblings.add(new Sibling(new Dot(new Actor(1, 1), siblings.size() + 1L), 7, value));
        }
        return Siblings.of(
                CausalContext.of(List.of(siblings.getLast().dot()), List.of()), siblings);
    }

    private static byte[] encode(Content content) {
        Output out = new Output();
        VersionCodec.encode(out, content);
        return out.toBytes();
    }

    @ParameterizedTest
    @ValueSource(ints = {CompressedBlock.MIN_VALUE_BYTES, 2_300, CompressedBlock.MAX_VALUE_BYTES})
    void compressedValueIsSmallerButOtherwiseEqual(int length) throws MalformedException {
        for (long expiry : List.of(Value.NEVER, 5L)) {
            Content plain = json(length);
            byte[] encoded = encode(plain.compressed().expiringAt(expiry));
            Content decoded = (Content) VersionCodec.decodeValue(new Input(encoded));

            assertThat(encoded.length).isLessThan(length * 2 / 3);
            assertThat(decoded).isEqualTo(plain.expiringAt(expiry)).hasSameHashCodeAs(plain);
            assertThat(decoded).isNotEqualTo(json(length).expiringAt(expiry).compressed());
            assertThat(decoded.sizeBytes()).isEqualTo(length);
            assertThat(VersionCodec.savedBytes(new Input(encoded)))
                    .isEqualTo(length - decoded.storedBytes());
            assertThat(decoded.bytes()).isEqualTo(plain.bytes());
            assertThat(decoded.compressed()).isSameAs(decoded);
        }
    }

    @Test
    void storedBlockStaysReadable() throws MalformedException {
        byte[] stored =
                HexFormat.of()
                        .parseHex(
                                "0401741fad0eb0f800000190a3ac88ee28b52ffd6090004d000010616201008ba90e0b");

        assertThat(VersionCodec.decodeValue(new Input(stored)))
                .isEqualTo(new Content("t", "ab".repeat(200).getBytes(UTF_8)));
    }

    @Test
    void digestsDoNotDependOnCompression() {
        Key key = Key.of("b", new byte[1]);
        Content a = json(1_000);
        Content b = json(1_000);

        assertThat(new ReplicatedRecord(siblings(a.compressed()), 3).digest(key))
                .isEqualTo(new ReplicatedRecord(siblings(a), 3).digest(key))
                .isNotEqualTo(new ReplicatedRecord(siblings(b.compressed()), 3).digest(key));
        assertThat(new ReplicatedRecord(siblings(a.compressed(), b), 3).digest(key))
                .isEqualTo(new ReplicatedRecord(siblings(a, b.compressed()), 3).digest(key));
    }

    @Test
    void valuesThatAreNotWorthCompressingStayAsTheyAre() {
        byte[] base64 = new byte[CompressedBlock.MIN_VALUE_BYTES];
        for (int i = 0; i < base64.length; i++) {
            base64[i] = (byte) random.nextInt(64);
        }
        assertThat(
                        List.of(
                                json(CompressedBlock.MIN_VALUE_BYTES - 1),
                                new Content("", new byte[CompressedBlock.MAX_VALUE_BYTES + 1]),
                                new Content(Content.MAP_ENTRY_TYPE, new byte[1_000]),
                                new Content("", base64)))
                .noneMatch(value -> value.compressed().isCompressed());
    }

    @Test
    void randomValuesAreSkippedWithoutAllocating() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Content value = new Content("", new byte[1_024]);
        int allocatingCalls = 0;
        for (int i = 0; i < 1_000; i++) {
            random.nextBytes(value.stored());
            long before = threads.getCurrentThreadAllocatedBytes();
            Content _ = value.compressed();
            allocatingCalls += threads.getCurrentThreadAllocatedBytes() > before ? 1 : 0;
        }
        // Class loading and compilation allocate too.
        assertThat(allocatingCalls).isLessThan(20);
    }

    @Test
    void decodingDetectsEveryChangedOrTruncatedBlock() {
        byte[] block = json(1_000).compressed().stored();
        for (int i = 0; i < block.length; i++) {
            byte[] flipped = block.clone();
            flipped[i] ^= 1;
            for (byte[] corrupt : List.of(flipped, Arrays.copyOf(block, i))) {
                Output out = new Output();
                VersionCodec.encode(out, new Content("", corrupt, true, Value.NEVER));
                assertThatThrownBy(() -> VersionCodec.decodeValue(new Input(out.toBytes())))
                        .isInstanceOf(MalformedException.class);
            }
        }
    }
}
