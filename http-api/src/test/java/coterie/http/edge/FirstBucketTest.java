package coterie.http.edge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FirstBucketTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {"requests":[{"op":"get","bucket":"a"},{"bucket":"b"}]}          | a
                    {"op":"get"} {"bucket":"second-line"}                            | second-line
                    {"Item":{"TableName":{"S":"x"},"bucket":{"N":"1"}},"TableName":"T.1"} | T.1
                    {"RequestItems":{"Orders":[]}}                                   | Orders
                    {"TransactItems":[{"Put":{"TableName":"Orders"}}]}               | Orders
                    {"requests":[{"json":{"bucket":"a-value"},"bucket":"a"}]}        | a
                    {"bucket":"<b>"}                                                 | ''
                    {"RequestItems":                                                 | ''
                    not JSON                                                         | ''
                    """)
    void findsOnlyAValidName(String body, String expected) {
        assertThat(FirstBucket.of(body.getBytes(UTF_8))).isEqualTo(expected);
    }

    @Test
    void readsOnlyTheStartOfALargeBody() {
        String text = "\"text\":\"" + "x".repeat(100_000) + "\"";
        assertThat(FirstBucket.of(("{\"bucket\":\"a\"," + text + "}").getBytes(UTF_8)))
                .isEqualTo("a");
        assertThat(FirstBucket.of(("{" + text + ",\"bucket\":\"a\"}").getBytes(UTF_8))).isEmpty();
    }
}
