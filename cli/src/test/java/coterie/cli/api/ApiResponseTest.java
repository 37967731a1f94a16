package coterie.cli.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApiResponseTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    true  | {"bucket":"b","key":"k%25","detail":"reworded"}
                    false | {"bucket":"c","key":"k%25"}
                    false | {"bucket":"b","key":"other","detail":"'b/k%25'"}
                    false | {"detail":"there is no value under 'b/other'"}
                    false | <html>Not Found</html>
                    """)
    void anAbsentKeyIsRecognizedByItsFields(boolean expected, String body) {
        assertThat(response(404, body).isNotFoundFor(Key.of("b", "k%".getBytes(UTF_8))))
                .isEqualTo(expected);
    }

    private static ApiClient.ApiResponse response(int status, String body) {
        return new ApiClient.ApiResponse(status, body.getBytes(UTF_8), _ -> null);
    }
}
