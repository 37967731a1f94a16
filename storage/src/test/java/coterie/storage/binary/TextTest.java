package coterie.storage.binary;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class TextTest {

    /**
     * Few characters, so that many texts share a slot of the cache. The UTF-8 of é is Ã© in
     * Latin-1.
     */
    private static final String ALPHABET = "ab\0éÃ©";

    @Test
    void similarTextsAreWrittenAsUtf8AndReadUnchanged() throws MalformedException {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 20_000; i++) {
            StringBuilder characters = new StringBuilder("x".repeat(i % 10 == 0 ? 62 : 0));
            random.ints(random.nextInt(5), 0, ALPHABET.length())
                    .forEach(index -> characters.append(ALPHABET.charAt(index)));
            String text = characters.toString();
            Output out = new Output(0);

            out.text(text);

            Input raw = new Input(out.toBytes());
            assertThat(raw.bytes(raw.count(1))).isEqualTo(text.getBytes(UTF_8));
            assertThat(new Input(out.toBytes()).text()).isEqualTo(text);
        }
    }

    @Test
    void aRepeatedTextIsDecodedOnce() throws MalformedException {
        Output out = new Output();
        out.text("application/json");
        out.text("application/json");
        Input in = new Input(out.toBytes());

        assertThat(in.text()).isSameAs(in.text());
    }
}
