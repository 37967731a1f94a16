package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.benchmarks.load.workload.ServerResponse;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class ResponseParserTest {
    private static final String READ_RESPONSE =
            """
            HTTP/1.1 200 OK\r
            Coterie-Context: AbC_-9=\r
            content-length: 5\r
            \r
            hello\
            """;
    private static final String WRITE_RESPONSE =
            "HTTP/1.1 204 No Content\r\ncoterie-context:xyz\r\n\r\n";
    private static final String CHUNKED_RESPONSE =
            """
            HTTP/1.1 200 OK\r
            Transfer-Encoding: chunked\r
            \r
            5;ext=1\r
            hello\r
            1A\r
            abcdefghijklmnopqrstuvwxyz\r
            0\r
            Trailer: x\r
            \r
            """;
    private static final String PROBLEM_BODY =
            "{\"type\":\"urn:coterie:problem:quorum-not-met\",\"status\":503}";
    private static final String ERROR_RESPONSE =
            "HTTP/1.1 503 Service Unavailable\r\nContent-Length: "
                    + PROBLEM_BODY.length()
                    + "\r\nConnection: close\r\n\r\n"
                    + PROBLEM_BODY;
    private static final String RESPONSE_AFTER_CONTINUE =
            "HTTP/1.1 100 Continue\r\n\r\n" + WRITE_RESPONSE;

    private final ResponseParser parser = new ResponseParser();

    @Test
    void aResponseMayArriveSplitAnywhere() throws MalformedResponse {
        for (String response :
                new String[] {
                    READ_RESPONSE,
                    WRITE_RESPONSE,
                    CHUNKED_RESPONSE,
                    ERROR_RESPONSE,
                    RESPONSE_AFTER_CONTINUE
                }) {
            ServerResponse unsplit = parse(response, response.length(), response.length());
            for (int firstSplit = 0; firstSplit <= response.length(); firstSplit++) {
                for (int secondSplit = firstSplit;
                        secondSplit <= response.length();
                        secondSplit += 3) {
                    assertThat(parse(response, firstSplit, secondSplit)).isEqualTo(unsplit);
                }
            }
        }
    }

    @Test
    void bodyLengthAndContextAreParsed() throws MalformedResponse {
        assertThat(parse(READ_RESPONSE)).isEqualTo(new ServerResponse(200, 5, "AbC_-9=", null));
        assertThat(parser.closesConnection()).isFalse();
    }

    @Test
    void responseWithoutBodyIsParsed() throws MalformedResponse {
        assertThat(parse(WRITE_RESPONSE)).isEqualTo(new ServerResponse(204, 0, "xyz", null));
        assertThat(parse(RESPONSE_AFTER_CONTINUE))
                .isEqualTo(new ServerResponse(204, 0, "xyz", null));
    }

    @Test
    void chunkedBodyLengthIsSumOfChunks() throws MalformedResponse {
        assertThat(parse(CHUNKED_RESPONSE)).isEqualTo(new ServerResponse(200, 31, null, null));
    }

    @Test
    void failureKindIncludesProblemCode() throws MalformedResponse {
        assertThat(parse(ERROR_RESPONSE).failureKind()).isEqualTo("503 quorum-not-met");
        assertThat(parser.closesConnection()).isTrue();
    }

    @Test
    void failureKindIsStatusWhenBodyHasNoProblemCode() throws MalformedResponse {
        assertThat(parse("HTTP/1.1 500 Oops\r\nContent-Length: 3\r\n\r\nbad").failureKind())
                .isEqualTo("500");
    }

    @Test
    void bytesAfterResponseAreNotConsumed() throws MalformedResponse {
        byte[] twoResponses = bytes(READ_RESPONSE + WRITE_RESPONSE);
        assertThat(parser.feed(twoResponses, 0, twoResponses.length))
                .isEqualTo(READ_RESPONSE.length());
        assertThat(parser.isComplete()).isTrue();
    }

    @Test
    void resetClearsStateOfPreviousResponse() throws MalformedResponse {
        parse(ERROR_RESPONSE);
        assertThat(parse(WRITE_RESPONSE)).isEqualTo(new ServerResponse(204, 0, "xyz", null));
        assertThat(parser.closesConnection()).isFalse();
    }

    @Test
    void malformedResponseIsRejected() {
        assertThatThrownBy(() -> parse("SSH-2.0-OpenSSH\r\n"))
                .isInstanceOf(MalformedResponse.class);
        assertThatThrownBy(() -> parse("HTTP/1.1 2x0 OK\r\n"))
                .isInstanceOf(MalformedResponse.class);
        assertThatThrownBy(() -> parse("HTTP/1.1 200 OK\r\nContent-Length: -1\r\n"))
                .isInstanceOf(MalformedResponse.class);
        assertThatThrownBy(() -> parse("HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n"))
                .isInstanceOf(MalformedResponse.class);
    }

    @Test
    void lineLongerThanLimitIsRejected() throws MalformedResponse {
        String start = "HTTP/1.1 200 OK\r\nX: ";
        String longest = "x".repeat(ResponseParser.MAX_LINE_BYTES - "X: ".length() - 1);
        assertThat(parse(start + longest + "\r\n\r\n").status()).isEqualTo(200);
        assertThatThrownBy(() -> parse(start + longest + "xx\r\n\r\n"))
                .isInstanceOf(MalformedResponse.class);
    }

    private ServerResponse parse(String response) throws MalformedResponse {
        return parse(response, response.length() / 2, response.length());
    }

    private ServerResponse parse(String response, int firstSplit, int secondSplit)
            throws MalformedResponse {
        byte[] bytes = bytes(response);
        parser.reset();
        assertThat(parser.feed(bytes, 0, firstSplit)).isEqualTo(firstSplit);
        assertThat(parser.feed(bytes, firstSplit, secondSplit)).isEqualTo(secondSplit);
        assertThat(parser.feed(bytes, secondSplit, bytes.length)).isEqualTo(bytes.length);
        assertThat(parser.isComplete()).isTrue();
        return parser.response();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
