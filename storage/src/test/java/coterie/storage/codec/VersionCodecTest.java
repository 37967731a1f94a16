package coterie.storage.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VersionCodecTest {

    private static Input hex(String text) {
        return new Input(HexFormat.of().parseHex(text.replace(" ", "")));
    }

    private static void assertMalformed(String context, String message) {
        assertThatThrownBy(() -> VersionCodec.decodeContext(hex(context)))
                .isInstanceOf(MalformedException.class)
                .hasMessageContaining(message);
    }

    @Test
    void contextsAndSiblingsRoundTrip() {
        Property.forAll(
                2_000,
                SampleRecords.RECORDS,
                record -> {
                    Siblings siblings = record.siblings();
                    Output out = new Output();
                    VersionCodec.encode(out, siblings.context());
                    VersionCodec.encode(out, siblings);
                    Input in = new Input(out.array(), 0, out.size());
                    assertThat(VersionCodec.decodeContext(in)).isEqualTo(siblings.context());
                    assertThat(VersionCodec.decodeSiblings(in)).isEqualTo(siblings);
                    assertThat(in.remaining()).isZero();
                });
    }

    @Test
    void expiringValuesAreEncodedWithDistinctTypeTagsAndA64BitExpiryTime()
            throws MalformedException {
        long year2100Millis = 4_102_444_800_000L;
        Map<String, Value> layouts =
                Map.of(
                        "02000003bb2cc3d80001740107",
                        new Content("t", new byte[] {7}, year2100Millis),
                        "03000003bb2cc3d800",
                        new Tombstone(year2100Millis));
        for (Map.Entry<String, Value> layout : layouts.entrySet()) {
            Output out = new Output();
            VersionCodec.encode(out, layout.getValue());
            assertThat(HexFormat.of().formatHex(out.toBytes())).isEqualTo(layout.getKey());
            assertThat(VersionCodec.decodeValue(hex(layout.getKey()))).isEqualTo(layout.getValue());
        }
        assertThatThrownBy(() -> VersionCodec.decodeValue(hex("03 7fffffffffffffff")))
                .hasMessageContaining("expiry time is out of range");
    }

    @Test
    void theEmptyContextTakesThreeBytes() throws MalformedException {
        Output out = new Output();
        VersionCodec.encode(out, CausalContext.EMPTY);
        assertThat(out.toBytes()).containsExactly(0, 0, 0);
        assertThat(VersionCodec.decodeContext(hex("000000"))).isSameAs(CausalContext.EMPTY);
    }

    @Test
    void nonCanonicalEncodingsAreRejected() {
        String actor1 = "0000000000000001 05";
        String actor2 = "0000000000000002 05";
        assertMalformed("02" + actor2 + actor1 + "02 0000 0100 00", "not in order");
        assertMalformed("02" + actor1 + actor1 + "02 0000 0100 00", "not in order");
        assertMalformed("02" + actor1 + actor2 + "02 0100 0000 00", "canonical");
        assertMalformed("01" + actor1 + "02 0000 0001 00", "canonical");
        assertMalformed("01" + actor1 + "00 01 0000", "canonical");
        assertMalformed("01" + actor1 + "01 0003 01 0002", "canonical");
        assertMalformed("02" + actor1 + actor2 + "01 0000 00", "canonical");
        assertMalformed(
                "01" + actor1 + "01 0100 00", "actor index 1 is out of range for table size 1");
        assertMalformed(
                "01 0000000000000001 00 01 0000 00", "first counter must be positive, but is 0");
        assertMalformed("01" + actor1 + "01 00 FBFFFFFFFFFFFFFF7F 00", "63 bits");
        assertMalformed("01" + actor1 + "01 00 8000 00", "shortest form");
    }

    @Test
    void oversizedLengthIsRejectedBeforeAllocation() {
        assertMalformed("FFFFFFFF07", "2147483647 elements cannot fit in the remaining 0 bytes");
        assertMalformed("FFFFFFFFFFFFFFFFFF01", "18446744073709551615 elements");
        assertThatThrownBy(() -> VersionCodec.decodeValue(hex("01 FFFFFFFF07 00")))
                .isInstanceOf(MalformedException.class);
        assertThatThrownBy(() -> VersionCodec.decodeValue(hex("01 00 FFFFFFFF07 00")))
                .isInstanceOf(MalformedException.class);
        assertThatThrownBy(() -> VersionCodec.decodeValue(hex("06")))
                .isInstanceOf(MalformedException.class)
                .hasMessageContaining("unknown kind 6");
    }

    @Test
    void randomBytesAreRejectedOrCanonical() {
        Property.forAll(
                20_000,
                Gen.bytes(0, 60),
                bytes -> {
                    byte[] plausibleBytes = bytes.clone();
                    for (int i = 0; i < plausibleBytes.length; i++) {
                        plausibleBytes[i] &= i % 3 == 0 ? 0x03 : (byte) 0xFF;
                    }
                    try {
                        Input in = new Input(plausibleBytes);
                        Siblings siblings = VersionCodec.decodeSiblings(in);
                        Output out = new Output();
                        VersionCodec.encode(out, siblings);
                        assertThat(out.size()).isEqualTo(plausibleBytes.length - in.remaining());
                        assertThat(out.toBytes())
                                .isEqualTo(Arrays.copyOf(plausibleBytes, out.size()));
                    } catch (MalformedException expected) {
                        assertThat(expected).hasMessageMatching(".+");
                    }
                });
    }

    @Test
    void varintsRoundTripAroundEveryPowerOfTwo() throws MalformedException {
        for (int shift = 0; shift < Long.SIZE; shift++) {
            for (long offset = -1; offset <= 1; offset++) {
                long number = (1L << shift) + offset;
                Output out = new Output();
                out.varint(number);
                assertThat(new Input(out.toBytes()).varint()).isEqualTo(number);
            }
        }
        Output out = new Output();
        out.varint(-1);
        assertThat(out.size()).isEqualTo(10);
    }
}
