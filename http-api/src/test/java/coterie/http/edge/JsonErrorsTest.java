package coterie.http.edge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import java.util.List;
import org.junit.jupiter.api.Test;

class JsonErrorsTest {

    @Test
    void errorsDoNotMentionTheSettingsOfTheParser() {
        for (String text :
                List.of(
                        "[NaN]",
                        "[-Infinity]",
                        "[+1]",
                        "[0x1]",
                        "// a\n{}",
                        "{} {}",
                        "\u001e{}",
                        "{]",
                        "[".repeat(2_000),
                        "1".repeat(2_000))) {
            RequestRejectedException rejection =
                    catchThrowableOfType(
                            RequestRejectedException.class,
                            () -> Json.parseObject(text.getBytes(UTF_8)));
            assertThat(rejection.problem().detail())
                    .matches("the body is not JSON: .{10,}")
                    .doesNotContain("`", "Feature");
        }
    }
}
