package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.ring.property.Fuzz;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes the client's response parser. The test is in this module because the client targets Java
 * 17, and the fuzzer needs a later version.
 */
@Tag("fuzzing")
class DocumentsFuzzTest {
    @Test
    void mutatedResponseIsParsedOrRejected() {
        String validResponse =
                "{'siblings':[{'version':'1','json': [1] },{'base64':'AA=='}, "
                        + "{'contentType':'text/x;charset=latin1','text':'x'}]}";
        Fuzz.bytes(
                _ -> validResponse.replace("'", "\"").getBytes(UTF_8),
                DocumentCodec::readEntries,
                UncheckedIOException.class);
    }
}
