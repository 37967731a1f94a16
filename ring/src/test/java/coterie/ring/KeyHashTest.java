package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyHashTest {

    /** From the xxHash project's own sanity test and the documentation of its bindings. */
    @ParameterizedTest
    @CsvSource({
        "'', ef46db3751d8e999",
        "a, d24ec4f1a98c6e5b",
        "abc, 44bc2cf5ad770999",
        "Nobody inspects the spammish repetition, fbcea83c8a378bf1"
    })
    void xxh64MatchesPublishedTestVectors(String text, String hash) {
        assertThat(xxh64(ascii(text))).isEqualTo(hash);
    }

    /**
     * The hashes that the xxHash project's sanity test expects for prefixes of its generated
     * buffer, with seed 0.
     */
    @ParameterizedTest
    @CsvSource({
        "1, e934a84adb052768",
        "4, 9136a0dca57457ee",
        "14, 8282dcc4994e35c8",
        "222, b641ae8cb691c174"
    })
    void xxh64MatchesReferenceHashesOfTheSanityBuffer(int length, String hash) {
        assertThat(xxh64(Arrays.copyOf(sanityBuffer(), length))).isEqualTo(hash);
    }

    @ParameterizedTest
    @CsvSource({
        "carts, u1, 42b25149abcc86f4",
        "cities, 2988507, 780695efa4f0f36a",
        "a, b, b51b25d68d1338c1",
        "A-bucket.with_64_characters-------------------------------------, k, 734285d92f16b1d6"
    })
    void keyHashMatchesPinnedValues(String bucket, String key, String hash) {
        assertThat(String.format(Locale.ROOT, "%016x", KeyHash.of(ascii(bucket), ascii(key))))
                .isEqualTo(hash);
    }

    @Test
    void hashesBucketZeroByteAndKey() {
        byte[] joined = {'b', 'u', 0, 'k'};
        assertThat(KeyHash.of(ascii("bu"), ascii("k"))).isEqualTo(KeyHash.xxh64(joined));
    }

    private static byte[] sanityBuffer() {
        byte[] buffer = new byte[222];
        long generator = 2_654_435_761L;
        for (int i = 0; i < buffer.length; i++) {
            buffer[i] = (byte) (generator >>> 56);
            generator *= 0x9E3779B185EBCA8DL;
        }
        return buffer;
    }

    private static String xxh64(byte[] bytes) {
        return String.format(Locale.ROOT, "%016x", KeyHash.xxh64(bytes));
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The expected hashes are from the xxHash reference library. */
    @ParameterizedTest
    @CsvSource({
        "orders@, ann/2026-01-05, c5b370de70deee07",
        "orders@, ann/a/b, c5b370de70deee07",
        "orders@, ann, c5b370de70deee07",
        "orders@, /x, 05dac959943509cb",
        "~items@, ann/1, de17317026c0b669",
        "orders, ann/1, 2c7a0a3146d54923"
    })
    void collectionHashMatchesPinnedValues(String bucket, String key, String hash) {
        assertThat(Key.of(bucket, ascii(key)).hash()).isEqualTo(Long.parseUnsignedLong(hash, 16));
    }
}
