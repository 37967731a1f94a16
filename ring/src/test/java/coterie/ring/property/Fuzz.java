package coterie.ring.property;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * A mutation fuzzer that feeds a parser corrupted copies of valid inputs. The parser must either
 * accept each input or throw an allowed exception. {@code -Dfuzz.inputs} sets the number of inputs.
 * A failure reports its seed, as with any {@link Property}.
 */
public final class Fuzz {

    private static final int INPUTS = Integer.getInteger("fuzz.inputs", 2_000);
    private static final String SPECIAL_CHARACTERS = "\0\1\177\200\377%\",:;=/\\{}[]-*9 \r\n";

    private Fuzz() {}

    /** The parser under test. */
    public interface Parser<T> {
        void parse(T input) throws Exception;
    }

    /**
     * Checks that valid inputs parse, and that mutated inputs throw only the allowed exceptions.
     */
    public static void bytes(
            Gen<byte[]> validInputs, Parser<byte[]> parser, Class<?>... allowedExceptions) {
        Property.forAll(100, validInputs, parser::parse);
        Gen<String> mutatedInputs =
                random -> HexFormat.of().formatHex(mutate(validInputs.generate(random), random));
        Property.forAll(
                INPUTS,
                mutatedInputs,
                hex -> {
                    try {
                        parser.parse(HexFormat.of().parseHex(hex));
                    } catch (Exception e) {
                        if (Stream.of(allowedExceptions).noneMatch(type -> type.isInstance(e))) {
                            throw e;
                        }
                    }
                });
    }

    /** Like {@link #bytes}, for ISO-8859-1 strings such as HTTP headers. */
    public static void texts(
            List<String> validInputs, Parser<String> parser, Class<?>... allowedExceptions) {
        bytes(
                Gen.oneOf(validInputs).map(text -> text.getBytes(ISO_8859_1)),
                bytes -> parser.parse(new String(bytes, ISO_8859_1)),
                allowedExceptions);
    }

    private static byte[] mutate(byte[] original, RandomGenerator random) {
        byte[] bytes = original;
        do {
            int offset = random.nextInt(bytes.length + 1);
            int remaining = bytes.length - offset;
            byte[] inserted = new byte[random.nextBoolean() ? 1 : random.nextInt(20)];
            Arrays.fill(
                    inserted,
                    (byte)
                            (random.nextBoolean()
                                    ? SPECIAL_CHARACTERS.charAt(
                                            random.nextInt(SPECIAL_CHARACTERS.length()))
                                    : random.nextInt()));
            if (random.nextInt(5) == 0) {
                int from = random.nextInt(bytes.length + 1);
                inserted = Arrays.copyOfRange(bytes, from, random.nextInt(from, bytes.length + 1));
            }
            int removedLength =
                    switch (random.nextInt(8)) {
                        case 0 -> remaining;
                        case 1 -> random.nextInt(remaining + 1);
                        case 2, 3 -> 0;
                        default -> Math.min(remaining, inserted.length);
                    };
            bytes =
                    ByteBuffer.allocate(bytes.length - removedLength + inserted.length)
                            .put(bytes, 0, offset)
                            .put(inserted)
                            .put(bytes, offset + removedLength, remaining - removedLength)
                            .array();
        } while (random.nextBoolean());
        return bytes;
    }
}
