package coterie.cli.api;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** Sends one request until the cluster accepts it, so that it takes effect once. */
final class ResentRequest {

    private static final String REQUEST_ID = "Coterie-Request-Id";

    /** With a repeated id, a resend would cancel another write. */
    private static final SecureRandom IDS = new SecureRandom();

    private final Retries retries;
    private final String method;
    private final String target;
    private final Map<String, String> headers;
    private final String id = HexFormat.of().toHexDigits(IDS.nextLong());

    /** Grows only after an unknown outcome, because a cancellation enlarges the key's context. */
    private int attempt = 1;

    ResentRequest(Retries retries, String method, String target, Map<String, String> headers) {
        this.retries = retries;
        this.method = method;
        this.target = target;
        this.headers = headers;
    }

    /**
     * @param send sends the request with these headers, and throws if it fails
     */
    <T> T run(Function<Map<String, String>, T> send) {
        Retries.Attempts attempts = retries.start("");
        while (true) {
            try {
                T result = send.apply(headersOfAttempt());
                retries.onSuccess();
                return result;
            } catch (ProblemException | UnreachableException e) {
                // A wrong URL or certificate is reported at once.
                boolean isTransient =
                        e instanceof ProblemException problem
                                ? problem.isTransient()
                                : retries.hasReachedNode();
                boolean mayHaveApplied =
                        !(e instanceof ProblemException problem && problem.isOverload());
                if (!isTransient || (mayHaveApplied && !isRepeatable()) || !attempts.awaitNext(e)) {
                    throw e;
                }
                attempt += mayHaveApplied ? 1 : 0;
            }
        }
    }

    /** Without a request id, the increments of a map update would count twice. */
    private boolean isRepeatable() {
        return !method.equals("POST") || isBatch() || headers.containsKey(REQUEST_ID);
    }

    private boolean isBatch() {
        return target.equals(ApiClient.BATCH_TARGET);
    }

    private Map<String, String> headersOfAttempt() {
        if (method.equals("GET")) {
            return headers;
        }
        Map<String, String> named = new LinkedHashMap<>(headers);
        if (target.startsWith("/v1/strong")) {
            named.putIfAbsent(REQUEST_ID, id);
        } else if (isBatch() || target.startsWith("/v1/kv/")) {
            named.put("Coterie-Attempt", id + "." + attempt);
        }
        return named;
    }
}
