package coterie.http.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reports failures to a client of Server-Sent Events. An {@code EventSource} reconnects when a
 * stream ends, but gives up after any status other than 200.
 */
public final class ServerSentEvents {
    public static final String CONTENT_TYPE = "text/event-stream";
    public static final String LAST_EVENT_ID = "Last-Event-ID";

    private static final int RETRY_MILLIS = 1_000;

    private ServerSentEvents() {}

    public static boolean isAcceptedByClient(MultiMap headers) {
        return headers.getAll(HttpHeaders.ACCEPT).stream()
                .anyMatch(accept -> accept.toLowerCase(Locale.ROOT).contains(CONTENT_TYPE));
    }

    public static boolean isTransient(Problem problem) {
        return problem.code() == ProblemCode.OVERLOADED || problem.code().status() >= 500;
    }

    /**
     * Formats a problem as the last event of a stream.
     *
     * @param lastEventId sent again, because a client may reset it if a stream's first event has no
     *     id
     */
    public static byte[] problemEvent(Problem problem, @Nullable String lastEventId) {
        String data = "data: " + new String(problem.toJson(), UTF_8) + "\n";
        String retry = isTransient(problem) ? "retry: " + RETRY_MILLIS + "\n" : "";
        String id = lastEventId == null ? "" : "id: " + lastEventId + "\n";
        return ("event: problem\n" + data + retry + id + "\n").getBytes(UTF_8);
    }
}
