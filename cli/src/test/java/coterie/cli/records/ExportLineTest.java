package coterie.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ExportLineTest {
    private static String fieldAt(int depth) throws IOException {
        String object = "{\"a\":".repeat(depth) + "1" + "}".repeat(depth);
        return ExportLine.field(
                object.getBytes(StandardCharsets.UTF_8), "a" + ".a".repeat(depth - 1));
    }

    @Test
    void theDepthOfAKeyFieldIsBounded() throws IOException {
        assertThat(fieldAt(100)).isEqualTo("1");
        assertThatThrownBy(() -> fieldAt(101)).hasMessageContaining("more than 100 levels");
    }
}
