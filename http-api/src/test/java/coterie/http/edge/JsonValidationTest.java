package coterie.http.edge;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.protocol.Json;
import coterie.ring.property.Property;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class JsonValidationTest {

    private static final List<String> FRAGMENTS =
            List.of(
                    "{", "}", "[", "]", ",", ":", " ", "\n", "\0", "\"", "\\", "\"a\"", "\"a\":",
                    "0", "17", "-", ".5", "e3", "true", "null", "x", "\\u00e9", "\\ud800", "[]");

    @Test
    void asciiBytesAreValidExactlyIfTheirTextIs() {
        Property.forAll(
                200_000,
                random ->
                        random.ints(random.nextInt(7), 0, FRAGMENTS.size())
                                .mapToObj(FRAGMENTS::get)
                                .collect(Collectors.joining()),
                text ->
                        assertThat(Json.isValidAsciiJson(text.getBytes(US_ASCII)))
                                .isEqualTo(Json.isValidJson(text)));
    }
}
