package coterie.dynamodb.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.ring.property.Fuzz;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the verification of AWS Signature Version 4. The expected signatures were computed by
 * botocore.
 */
class SignedRequestTest {

    private static final Instant NOW = Instant.parse("2026-01-02T03:04:05Z");
    private static final String SIGNATURE =
            "dd523f08bc40a7d78d29e81e95b3edf24856babeb9e2ff79ed364dfb579a8836";
    private static final String SIGNATURE_WITHOUT_TARGET =
            "9ce63d691ed5008fca25f5871a102e724a4003cb2d903605d9bb5be62925f56b";
    private static final List<String> HEADERS =
            List.of("host", "x-amz-date", "x-amz-target", "x-note");

    /** The values of the headers, the body, and the authorization. */
    private static final String REQUEST =
            """
            127.0.0.1:8101
            20260102T030405Z
            DynamoDB_20120810.DescribeTable
            a   b
            {"TableName":"orders"}
            AWS4-HMAC-SHA256 Credential=shop/20260102/anywhere/dynamodb/aws4_request, \
            SignedHeaders=host;x-amz-date;x-amz-target;x-note, Signature=\
            """
                    + SIGNATURE;

    private static boolean verify(String request, Instant now, String... secrets) {
        String[] lines = (request + "\n".repeat(5)).split("\n", -1);
        return new SignedRequest(
                        lines[5],
                        name ->
                                HEADERS.contains(name)
                                        ? List.of(lines[HEADERS.indexOf(name)])
                                        : List.of(),
                        now)
                .isSignedBy(List.of(secrets), lines[4].getBytes(ISO_8859_1));
    }

    private static void assertRejected(
            String request, Instant now, ErrorType type, String message) {
        assertThatThrownBy(() -> verify(request, now, "dummy"))
                .isInstanceOfSatisfying(
                        DynamoException.class, e -> assertThat(e.type()).isEqualTo(type))
                .hasMessageContaining(message);
    }

    @Test
    void oneOfTheSecretsMustMatch() {
        assertThat(verify(REQUEST, NOW, "old", "dummy", "new")).isTrue();
        assertThat(verify(REQUEST, NOW, "other")).isFalse();
        assertThat(verify(REQUEST, NOW)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "orders, people",
        "Describe, Delete",
        "8101, 8102",
        "0405Z, 0406Z",
        "anywhere, here"
    })
    void theSignatureCoversBodyTargetHostTimeAndRegion(String from, String to) {
        assertThat(verify(REQUEST.replace(from, to), NOW, "dummy")).isFalse();
    }

    @Test
    void aCorrectSignatureThatOmitsTheTargetIsRejected() {
        String request =
                REQUEST.replace(";x-amz-target;x-note", "")
                        .replace(SIGNATURE, SIGNATURE_WITHOUT_TARGET);

        assertRejected(request, NOW, ErrorType.INCOMPLETE_SIGNATURE, "x-amz-target");
    }

    @ParameterizedTest
    @CsvSource({
        "host;, '', INCOMPLETE_SIGNATURE, host",
        "x-amz-date;, '', INCOMPLETE_SIGNATURE, x-amz-date",
        "x-note, x-note;X-Note, INCOMPLETE_SIGNATURE, each once",
        "Signature=, S=, INCOMPLETE_SIGNATURE, Signature",
        "shop/, '', INCOMPLETE_SIGNATURE, 5 slash",
        "HMAC, ECDSA-P256, INCOMPLETE_SIGNATURE, algorithm",
        "T0304, T2504, INVALID_SIGNATURE, ISO-8601",
        "/20260102, /20260101, INVALID_SIGNATURE, scope",
        "/dynamodb, /s3, INVALID_SIGNATURE, service",
        "aws4_, aws5_, INVALID_SIGNATURE, terminator"
    })
    void malformedSignatureIsRejectedWithItsReason(
            String from, String to, ErrorType type, String message) {
        assertRejected(REQUEST.replace(from, to), NOW, type, message);
    }

    @Test
    void theNumberOfSignedHeadersIsLimited() {
        String maxHeaders =
                IntStream.range(3, SignedRequest.MAX_SIGNED_HEADERS)
                        .mapToObj(i -> "h" + i)
                        .collect(Collectors.joining(";"));

        assertThat(verify(REQUEST.replace("x-note", maxHeaders), NOW, "dummy")).isFalse();
        assertRejected(
                REQUEST.replace("x-note", maxHeaders + ";h"),
                NOW,
                ErrorType.INCOMPLETE_SIGNATURE,
                "at most");
    }

    @Test
    void theClockMayBeOffByFifteenMinutes() {
        assertThat(verify(REQUEST, NOW.plusSeconds(900), "dummy")).isTrue();
        assertThat(verify(REQUEST, NOW.minusSeconds(900), "dummy")).isTrue();
        assertRejected(
                REQUEST, NOW.plusSeconds(901), ErrorType.INVALID_SIGNATURE, "Signature expired");
        assertRejected(
                REQUEST, NOW.minusSeconds(901), ErrorType.INVALID_SIGNATURE, "not yet current");
    }

    @Test
    @Tag("fuzzing")
    void aCorruptedRequestPassesOnlyIfItsSignedPartsAreIntact() {
        Fuzz.texts(
                List.of(REQUEST),
                request -> {
                    if (verify(request, NOW, "dummy")) {
                        assertThat(request)
                                .contains(
                                        "127.0.0.1:8101",
                                        "DynamoDB_20120810.DescribeTable",
                                        "\n{\"TableName\":\"orders\"}\n",
                                        SIGNATURE);
                    }
                },
                DynamoException.class);
    }
}
