package coterie.ring.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class RecentOutputTest {

    @Test
    void keepsTheLastBytesUpToTheLimitAndReportsHowManyWereOmitted() throws IOException {
        RecentOutput output = new RecentOutput(4);

        output.write("abcd".getBytes(UTF_8));
        assertThat(output.since(0)).isEqualTo("abcd");
        assertThat(output.since(output.position())).isEmpty();

        output.write("abcdef".getBytes(UTF_8));
        assertThat(output.since(4)).isEqualTo("[2 earlier bytes omitted]\ncdef");
    }
}
