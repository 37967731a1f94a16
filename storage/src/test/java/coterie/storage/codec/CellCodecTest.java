package coterie.storage.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class CellCodecTest {

    private static byte[] decode(byte[] bytes) throws MalformedException {
        return CellCodec.decode(ByteBuffer.wrap(bytes));
    }

    /** The digits 1 to 9 are what checksums are told by: E3069283 is that of CRC-32C. */
    @Test
    void format1StaysAsItWasWritten() throws MalformedException {
        byte[] content = "123456789".getBytes(StandardCharsets.US_ASCII);
        byte[] bytes = HexFormat.of().parseHex("01" + "e3069283" + "313233343536373839");
        assertThat(CellCodec.encode(content)).isEqualTo(bytes);
        assertThat(decode(bytes)).isEqualTo(content);
    }

    @Test
    void anyContentIsReadBackAndAnyWrongBitIsFound() {
        Property.forAll(
                500,
                Gen.bytes(0, 40),
                content -> {
                    byte[] bytes = CellCodec.encode(content);
                    assertThat(decode(bytes)).isEqualTo(content);
                    for (int bit = 0; bit < 8 * bytes.length; bit++) {
                        byte[] wrong = bytes.clone();
                        wrong[bit / 8] ^= (byte) (1 << bit % 8);
                        assertThatThrownBy(() -> decode(wrong))
                                .isInstanceOf(MalformedException.class);
                    }
                });
    }

    @Test
    void whatIsCutShortIsRejected() {
        byte[] bytes = CellCodec.encode(new byte[] {1, 2, 3});
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> decode(cut)).isInstanceOf(MalformedException.class);
        }
    }
}
