package coterie.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonParser;

class DocumentCodecTest {
    @Test
    void theDepthOfSiblingsIsBounded() throws IOException {
        byte[] document = "{\"siblings\":[".repeat(900).getBytes(StandardCharsets.UTF_8);
        try (JsonParser parser = DocumentCodec.JSON.createParser(document)) {
            parser.nextToken();
            assertThatThrownBy(() -> DocumentCodec.readEntry(parser, document))
                    .hasMessageContaining("16 levels");
        }
    }
}
