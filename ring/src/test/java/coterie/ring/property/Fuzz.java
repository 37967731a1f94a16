package coterie.ring.property;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Feeds a parser damaged copies of sound inputs. It may take each or reject it in its own way, and
 * must do nothing else. {@code -Dfuzz.inputs} says how many; a failure names its seed, as that of
 * any {@link Property} does.
 */
public final class Fuzz {

    private static final int INPUTS = Integer.getInteger("fuzz.inputs", 2_000);
    private static final String TELLING = "\0\1\177\200\377%\",:;=/\\{}[]-*9 \r\n";

    private Fuzz() {}

    /** Reads an input. */
    public interface Parser<T> {
        void parse(T input) throws Exception;
    }

    /** The sound inputs must pass, and the others may throw one of the rejections. */
    public static void bytes(Gen<byte[]> sound, Parser<byte[]> parser, Class<?>... refusals) {
        Property.forAll(20, sound, parser::parse);
        Gen<String> damaged =
                random -> HexFormat.of().formatHex(damage(sound.from(random), random));
        Property.forAll(
                INPUTS,
                damaged,
                hex -> {
                    try {
                        parser.parse(HexFormat.of().parseHex(hex));
                    } catch (Exception e) {
                        if (Stream.of(refusals).noneMatch(rejection -> rejection.isInstance(e))) {
                            throw e;
                        }
                    }
                });
    }

    /** The same for texts, a character for each byte, as HTTP has them. */
    public static void texts(List<String> sound, Parser<String> parser, Class<?>... refusals) {
        bytes(
                Gen.oneOf(sound).map(text -> text.getBytes(ISO_8859_1)),
                bytes -> parser.parse(new String(bytes, ISO_8859_1)),
                refusals);
    }

    private static byte[] damage(byte[] sound, RandomGenerator random) {
        byte[] bytes = sound;
        do {
            int at = random.nextInt(bytes.length + 1);
            int rest = bytes.length - at;
            byte[] put = new byte[random.nextBoolean() ? 1 : random.nextInt(20)];
            Arrays.fill(
                    put,
                    (byte)
                            (random.nextBoolean()
                                    ? TELLING.charAt(random.nextInt(TELLING.length()))
                                    : random.nextInt()));
            if (random.nextInt(5) == 0) {
                int from = random.nextInt(bytes.length + 1);
                put = Arrays.copyOfRange(bytes, from, random.nextInt(from, bytes.length + 1));
            }
            int taken =
                    switch (random.nextInt(8)) {
                        case 0 -> rest;
                        case 1 -> random.nextInt(rest + 1);
                        case 2, 3 -> 0;
                        default -> Math.min(rest, put.length);
                    };
            bytes =
                    ByteBuffer.allocate(bytes.length - taken + put.length)
                            .put(bytes, 0, at)
                            .put(put)
                            .put(bytes, at + taken, rest - taken)
                            .array();
        } while (random.nextBoolean());
        return bytes;
    }
}
