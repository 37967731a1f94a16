package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.Request;
import coterie.client.Response;
import coterie.http.PercentText;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The Java client as commands use it. Safe from any thread; a call blocks until its answer is
 * there.
 */
final class ApiClient {

    static final String OBJECT_DOCUMENT = "application/vnd.coterie.object+json";

    /** Beyond the longest time that a request may ask for. */
    private static final Duration PATIENCE = Duration.ofSeconds(70);

    private final Coterie client;

    /**
     * @param url of any node, as {@code http://HOST:PORT}
     */
    ApiClient(String url) {
        this(builder(url).build());
    }

    ApiClient(Coterie client) {
        // The JDK's client logs; whoever sets the logging up first should not be one of many
        // threads.
        LoggerFactory.getILoggerFactory();
        this.client = client;
    }

    /** A command tries each node once, and leaves the rest to whoever runs it. */
    static Coterie.Builder builder(String... urls) {
        return Coterie.builder(urls).patience(PATIENCE).attempts(urls.length);
    }

    /** The same with a header on each request. */
    ApiClient with(String header, String value) {
        return new ApiClient(client.with(header, value));
    }

    /** The same for a member, by its {@code HOST:PORT}. */
    ApiClient at(String address) {
        if (address.isEmpty()) {
            throw new ProblemException("unreachable: a member has not announced its HTTP address");
        }
        return new ApiClient(client.at(address));
    }

    /**
     * The address of each member that is not given up, by its id; empty where it has never said
     * one.
     */
    SortedMap<String, String> members() {
        SortedMap<String, String> members = new TreeMap<>();
        for (JsonNode member : document("/v1/cluster").path("members")) {
            if (!member.path("state").asText().equals("removed")) {
                members.put(member.path("id").asText(), member.path("http").asText(""));
            }
        }
        return members;
    }

    /** The cluster's id. */
    String cluster() {
        return document("/v1/cluster").path("cluster").asText();
    }

    JsonNode document(String target) {
        return KeyPages.parse(get(target).successful().body());
    }

    /**
     * What came back.
     *
     * @param context of {@code Coterie-Context}, or null
     * @param tag of {@code ETag}, or null
     * @param contentType of the body, or null
     */
    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    record Answer(
            int status,
            @Nullable String context,
            @Nullable String tag,
            @Nullable String contentType,
            byte[] body) {

        /**
         * This answer, unless it is a problem.
         *
         * @throws ProblemException where it is one
         */
        Answer successful() {
            if (status >= 400) {
                throw ProblemException.of(this);
            }
            return this;
        }

        /** The same, but that there is nothing counts as an answer, too. */
        Answer successfulOrAbsent() {
            return status == 404 ? this : successful();
        }
    }

    /**
     * Sends a request.
     *
     * @throws UnreachableException where no answer comes
     */
    Answer request(
            String method, String target, Map<String, String> headers, byte @Nullable [] body) {
        return begin(method, target, headers, body).get();
    }

    /**
     * Sends a request, and waits until the answer begins. The rest of it stays with the node until
     * it is asked for, so that many may be under way which the memory would not hold together.
     *
     * @throws UnreachableException where no answer comes; the same where the rest of it does not
     */
    Supplier<Answer> begin(
            String method, String target, Map<String, String> headers, byte @Nullable [] body) {
        Response response =
                open(new Request(method, target, headers, body == null ? new byte[0] : body));
        return () -> answer(response);
    }

    /** The body of a long answer. */
    InputStream download(String target) {
        Response response = open(Request.of("GET", target));
        if (response.status() >= 400) {
            throw ProblemException.of(answer(response));
        }
        return response.stream();
    }

    private Response open(Request request) {
        try {
            return client.open(request).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof CoterieException silence
                    ? new UnreachableException(silence.detail(), e)
                    : e;
        } catch (IllegalArgumentException e) {
            throw new ProblemException("bad-request: " + e.getMessage());
        }
    }

    private static Answer answer(Response response) {
        try {
            return new Answer(
                    response.status(),
                    response.header("Coterie-Context"),
                    response.header("ETag"),
                    response.header("Content-Type"),
                    response.body());
        } catch (CoterieException e) {
            throw new UnreachableException(e.detail(), e);
        }
    }

    /** A bucket's properties. */
    JsonNode properties(String bucket) {
        String name = PercentText.encodeForTarget(bucket.getBytes(StandardCharsets.UTF_8));
        return KeyPages.parse(get("/v1/buckets/" + name).successful().body());
    }

    Answer get(String target) {
        return request("GET", target, Map.of(), null);
    }
}
