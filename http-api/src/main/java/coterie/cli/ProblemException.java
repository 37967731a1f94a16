package coterie.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;

/** The cluster answered with a problem. The message is {@code CODE: detail}. */
final class ProblemException extends RuntimeException {

    private static final long serialVersionUID = 1L;
    private static final String PREFIX = "urn:coterie:problem:";
    private static final int OVERLOADED = 429;

    private final int status;

    /** What the command itself has found wrong with what it was given. */
    ProblemException(String message) {
        this(message, 400);
    }

    private ProblemException(String message, int status) {
        super(message);
        this.status = status;
    }

    /** The same, with the line of a file that it is about. */
    ProblemException in(long line) {
        return with(" (line " + line + ")");
    }

    /** The same, with something more to say. */
    ProblemException with(String more) {
        return new ProblemException(getMessage() + more, status);
    }

    /** Whether it is what was asked that is wrong, and other requests may fare better. */
    boolean isRefusal() {
        return status < 500 && status != OVERLOADED;
    }

    static ProblemException of(ApiClient.Answer answer) {
        try {
            JsonNode document = JsonMapper.builder().build().readTree(answer.body());
            String type = document.path("type").asText();
            if (type.startsWith(PREFIX)) {
                return new ProblemException(
                        type.substring(PREFIX.length()) + ": " + document.path("detail").asText(),
                        answer.status());
            }
        } catch (JsonProcessingException e) {
            return new ProblemException(
                    "http-" + answer.status() + ": the response is not a problem document",
                    answer.status());
        } catch (IOException e) {
            return new ProblemException(
                    "http-" + answer.status() + ": " + e.getMessage(), answer.status());
        }
        return new ProblemException(
                "http-" + answer.status() + ": the response is not a Coterie problem document",
                answer.status());
    }
}
