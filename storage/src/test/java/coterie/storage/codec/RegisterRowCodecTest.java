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

class RegisterRowCodecTest {

    private static byte[] decode(byte[] bytes) throws MalformedException {
        return RegisterRowCodec.decode(ByteBuffer.wrap(bytes));
    }

    /** E3069283 is the standard CRC-32C check value for the input "123456789". */
    @Test
    void format1MatchesGoldenBytes() throws MalformedException {
        byte[] content = "123456789".getBytes(StandardCharsets.US_ASCII);
        byte[] bytes = HexFormat.of().parseHex("01" + "e3069283" + "313233343536373839");
        assertThat(RegisterRowCodec.encode(content)).isEqualTo(bytes);
        assertThat(decode(bytes)).isEqualTo(content);
    }

    @Test
    void contentRoundTripsAndEveryBitFlipIsDetected() {
        Property.forAll(
                500,
                Gen.bytes(0, 40),
                content -> {
                    byte[] bytes = RegisterRowCodec.encode(content);
                    assertThat(decode(bytes)).isEqualTo(content);
                    for (int bit = 0; bit < 8 * bytes.length; bit++) {
                        byte[] corrupted = bytes.clone();
                        corrupted[bit / 8] ^= (byte) (1 << bit % 8);
                        assertThatThrownBy(() -> decode(corrupted))
                                .isInstanceOf(MalformedException.class);
                    }
                });
    }

    @Test
    void truncatedInputIsRejected() {
        byte[] bytes = RegisterRowCodec.encode(new byte[] {1, 2, 3});
        for (int length = 0; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> decode(truncated)).isInstanceOf(MalformedException.class);
        }
    }
}
