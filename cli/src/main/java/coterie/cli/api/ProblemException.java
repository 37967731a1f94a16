package coterie.cli.api;

import coterie.client.internal.ProblemCodes;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Thrown when the cluster returns a problem document, or a command fails for a reason of its own.
 * The message is {@code CODE: detail}.
 */
public final class ProblemException extends RequestException {

    private static final long serialVersionUID = 1L;

    private static final int BAD_GATEWAY = 502;

    private final @Nullable String code;
    private final transient JsonNode document;

    /** Reports an error that the command itself has detected. */
    public ProblemException(String message) {
        this(message, 400);
    }

    public ProblemException(String message, @Nullable Exception cause) {
        this(message);
        initCause(cause);
    }

    private ProblemException(String message, int status) {
        this(message, status, null, MissingNode.getInstance());
    }

    private ProblemException(String message, int status, @Nullable String code, JsonNode document) {
        super(message, status);
        this.code = code;
        this.document = document;
    }

    /** Reports that a node would reject the command's requests for lack of a role. */
    static ProblemException forbidden(String detail) {
        return new ProblemException(
                "forbidden: " + detail, 400, "forbidden", MissingNode.getInstance());
    }

    /** Returns a copy whose message names a line of the input file. */
    public ProblemException atLine(long line) {
        return withSuffix(" (line " + line + ")");
    }

    @Override
    public ProblemException withSuffix(String suffix) {
        return new ProblemException(getMessage() + suffix, status(), code, document);
    }

    /** Waiting does not bring back lost data. */
    @Override
    public boolean isTransient() {
        return super.isTransient() && !isDataLost();
    }

    public boolean isDataLost() {
        return replicaStates().contains("data-lost");
    }

    /** Whether it has this problem code, or this error type of the DynamoDB API. */
    public boolean hasCode(String expected) {
        return expected.equals(code);
    }

    /** The problem document's {@code detail}, or an empty string. */
    public String detail() {
        return document.path("detail").asString("");
    }

    /** The distinct states of the replicas in a quorum failure. */
    public Set<String> replicaStates() {
        return document.path("replicas")
                .valueStream()
                .map(JsonNode::asString)
                .collect(Collectors.toSet());
    }

    /** Reports a successful response that cannot have come from a Coterie node. */
    public static ProblemException badResponse(String detail, @Nullable Exception cause) {
        ProblemException problem =
                new ProblemException(
                        "bad-answer: " + detail + "; check that the URL leads to a Coterie node",
                        BAD_GATEWAY);
        problem.initCause(cause);
        return problem;
    }

    public static ProblemException of(ApiClient.ApiResponse response) {
        return of(response.status(), ResponseJson.parseOrMissing(response.body()));
    }

    public static ProblemException of(int status, JsonNode document) {
        if (status > 300 && status < 400) {
            return new ProblemException(
                    "http-" + status + ": a proxy redirected the request; use its final URL",
                    BAD_GATEWAY);
        }
        Optional<String> code = ProblemCodes.of(document);
        if (code.isPresent()) {
            return new ProblemException(
                    code.get() + ": " + document.path("detail").asString(""),
                    status,
                    code.get(),
                    document);
        }
        if (document.has("__type")) {
            String name = document.path("__type").asString("").replaceFirst(".*#", "");
            return new ProblemException(
                    name + ": " + document.path("message").asString(""),
                    name.equals("ThrottlingException") ? OVERLOADED : status,
                    name,
                    document);
        }

        return new ProblemException(
                "http-" + status + ": the response is not a Coterie problem document", status);
    }
}
