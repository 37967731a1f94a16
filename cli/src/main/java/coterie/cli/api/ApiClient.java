package coterie.cli.api;

import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.Request;
import coterie.client.Response;
import coterie.cluster.metadata.Grant;
import coterie.document.ClusterDocument;
import coterie.http.protocol.PercentEncoding;
import coterie.ring.Key;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * The commands' wrapper around the Java client. Each call blocks until its response arrives.
 * Thread-safe.
 */
public final class ApiClient {

    public static final String OBJECT_DOCUMENT_TYPE = "application/vnd.coterie.object+json";

    public static final String TIMEOUT_HEADER = "Coterie-Timeout-Ms";

    /** Makes a read without an R of its own overlap the bucket's writes. */
    public static final String OVERLAP_HEADER = "Coterie-Overlap";

    public static final String REQUEST_ID_HEADER = "Coterie-Request-Id";

    public static final String BATCH_TARGET = "/v1/batch";

    /** Exceeds the longest timeout that a request may specify. */
    public static final Duration LONGEST_TIMEOUT = Duration.ofSeconds(70);

    /** For a request without {@link #TIMEOUT_HEADER}, which times out at the node after 5 s. */
    private static final Duration DEFAULT_TIMEOUT =
            Duration.ofMillis(2L * Integer.getInteger("coterie.internal.timeout-ms", 5_000));

    /** Added to {@link #TIMEOUT_HEADER}, so that a healthy node can report its own timeout. */
    private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(2);

    /** What proxies remove when they normalize a path: empty segments, {@code .} and {@code ..}. */
    private static final Pattern NORMALIZABLE_KEY = Pattern.compile("^/|//|(^|/)\\.\\.?(/|\\z)");

    private static final Set<Coterie> OPEN_CLIENTS =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final Coterie client;
    private final @Nullable Retries retries;
    private volatile boolean isPathPreserved;

    /**
     * @param url the URL of any node, as {@code http://HOST:PORT}
     */
    public ApiClient(String url) {
        this(builder(url).timeout(LONGEST_TIMEOUT).build());
    }

    public ApiClient(Coterie client) {
        this(client, null);
    }

    private ApiClient(Coterie client, @Nullable Retries retries) {
        // The JDK's client logs, so initialize logging now, before several threads race to do it.
        LoggerFactory.getILoggerFactory();
        this.client = client;
        this.retries = retries;
        OPEN_CLIENTS.add(client);
    }

    /**
     * Closes all clients, because an exiting JVM otherwise waits 300 ms for the selector thread of
     * an open HTTP client.
     */
    public static void closeAll() {
        OPEN_CLIENTS.forEach(Coterie::close);
    }

    /** A command tries each node once, and leaves further retries to the user. */
    public static Coterie.Builder builder(String... urls) {
        return Coterie.builder(urls)
                .timeout(DEFAULT_TIMEOUT)
                .attempts(urls.length)
                .plainRotation()
                .probeBeforeWrites()
                .acceptOlderNodes();
    }

    /** Returns a client whose {@link #request} waits out overload and brief outages. */
    public ApiClient withRetries(Retries pauses) {
        return new ApiClient(client, pauses);
    }

    /** Returns a client that sends each request once, and so without {@code Coterie-Attempt}. */
    public ApiClient withoutRetries() {
        return new ApiClient(client, null);
    }

    /** Returns a client that adds the header to each request. */
    public ApiClient withHeader(String header, String value) {
        return new ApiClient(client.with(header, value));
    }

    /** Returns a client with another timeout for requests that have no {@link #TIMEOUT_HEADER}. */
    public ApiClient withTimeout(Duration timeout) {
        return new ApiClient(client.withTimeout(timeout));
    }

    /** Returns a client with the same settings for the member at {@code HOST:PORT}. */
    public ApiClient forAddress(String address) {
        if (address.isEmpty()) {
            throw new ProblemException("unreachable: a member has not announced its HTTP address");
        }
        return new ApiClient(client.at(address));
    }

    /**
     * Maps the id of each member that is not removed to its HTTP address, which is empty if
     * unknown.
     */
    public SortedMap<String, String> memberAddresses() {
        SortedMap<String, String> members = new TreeMap<>();
        for (ClusterDocument.Member member : status().members()) {
            if (!member.state().equals("removed")) {
                members.put(member.id(), Objects.requireNonNullElse(member.http(), ""));
            }
        }
        return members;
    }

    public boolean hasSeveralRegions() {
        return status().membersByRegion().size() > 1;
    }

    /** The cluster's id. */
    public String clusterId() {
        return status().cluster();
    }

    public ClusterDocument status() {
        return get("/v1/cluster").as(ClusterDocument.class);
    }

    public JsonNode getJson(String target) {
        return get(target).json();
    }

    /** An HTTP response whose body has arrived. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record ApiResponse(int status, byte[] body, Function<String, @Nullable String> headers) {

        public @Nullable String header(String name) {
            return headers.apply(name);
        }

        public @Nullable String context() {
            return header("Coterie-Context");
        }

        public @Nullable String etag() {
            return header("ETag");
        }

        public @Nullable String contentType() {
            return header("Content-Type");
        }

        public @Nullable String expires() {
            return header("Coterie-Expires");
        }

        /** The JSON of a successful response. */
        public JsonNode json() {
            return ResponseJson.parse(requireSuccess().body());
        }

        public boolean isPartial() {
            return header("Coterie-Partial") != null || header("Coterie-Partial-Read") != null;
        }

        /** For the response to a read or a touch, including a 404. Returns this response. */
        public ApiResponse warnIfStale() {
            if (isPartial()) {
                System.err.println(
                        "coterie: warning: too few replicas responded, so the read may have missed writes");
            }
            return this;
        }

        /** For the response to a write. */
        public void warnIfPartial() {
            if (isPartial()) {
                System.err.println(
                        "coterie: warning: too few replicas responded, so earlier values may survive");
            }
        }

        /**
         * Returns this response.
         *
         * @throws ProblemException if it is an error or a redirect
         */
        public ApiResponse requireSuccess() {
            // Nodes never redirect, so a request that a proxy redirects has not reached one.
            if (status > 300 && status != 304) {
                throw ProblemException.of(this);
            }
            return this;
        }

        /** Whether it is a problem document with this code. */
        public boolean isProblem(String code) {
            return status >= 400 && ProblemException.of(this).hasCode(code);
        }

        /** The document of a successful response. */
        public <T> T as(Class<T> type) {
            return AdminDocuments.read(requireSuccess().body(), type);
        }

        /** Whether a node, and not a proxy, reports that exactly this key has no value. */
        public boolean isNotFoundFor(Key key) {
            if (status != 404) {
                return false;
            }
            Map<String, String> problem = topLevelFields();
            return key.bucket().equals(problem.get("bucket"))
                    && PercentEncoding.encode(key.bytes()).equals(problem.get("key"));
        }

        /**
         * Returns an empty map if the body is not JSON. Uses the streaming parser, because creating
         * a Jackson mapper would slow down a single get or put.
         */
        private Map<String, String> topLevelFields() {
            Map<String, String> fields = new HashMap<>();
            try (JsonParser parser =
                    new JsonFactory().createParser(ObjectReadContext.empty(), body)) {
                parser.nextToken();
                while (parser.nextName() != null) {
                    parser.nextToken();
                    fields.put(parser.currentName(), parser.getString());
                    parser.skipChildren();
                }
                return Collections.unmodifiableMap(fields);
            } catch (JacksonException _) {
                return Map.of();
            }
        }

        /** Like {@link #requireSuccess}, but also accepts 404. */
        public ApiResponse requireSuccessOrNotFound() {
            return status == 404 ? this : requireSuccess();
        }
    }

    /**
     * Sends a request.
     *
     * @throws UnreachableException if there is no response
     */
    public ApiResponse request(
            String method, String target, Map<String, String> headers, byte @Nullable [] body) {
        return resending(
                method,
                target,
                headers,
                attemptHeaders -> {
                    ApiResponse response = startRequest(method, target, attemptHeaders, body).get();
                    if (retries != null && response.status() >= 429) {
                        ProblemException problem = ProblemException.of(response);
                        if (problem.isTransient()) {
                            throw problem;
                        }
                    }
                    return response;
                });
    }

    /**
     * Calls {@code send} once or, {@linkplain #withRetries with retries}, again after each
     * transient failure that it throws.
     *
     * @param send gets the headers, with those that make a resend safe
     */
    public <T> T resending(
            String method,
            String target,
            Map<String, String> headers,
            Function<Map<String, String>, T> send) {
        return retries == null
                ? send.apply(headers)
                : retries.resend(method, target, headers, send);
    }

    /**
     * Sends a request, and waits for the response headers. The body is read only when the supplier
     * is called, so that many large responses can be in flight without filling the heap.
     *
     * @throws UnreachableException if there is no response; the supplier throws it if the body is
     *     cut off
     */
    public Supplier<ApiResponse> startRequest(
            String method, String target, Map<String, String> headers, byte @Nullable [] body) {
        Response response =
                open(new Request(method, target, headers, body == null ? new byte[0] : body), 1);
        return () -> readResponse(response);
    }

    /** Sends a request that lists keys and then changes them, each step with its own timeout. */
    public ApiResponse bulkRequest(String method, String target, Map<String, String> headers) {
        return readResponse(
                withTimeout(LONGEST_TIMEOUT)
                        .open(new Request(method, target, headers, new byte[0]), 3));
    }

    /** Sends a long poll. The node reads, waits for up to 50 s, and reads again. */
    public ApiResponse longPoll(String target, Map<String, String> headers) {
        return readResponse(
                open(new Request("GET", target, headers, new byte[0]), 2, Duration.ofSeconds(50)));
    }

    /** Opens a large {@code 200} response, whose body is streamed. */
    public Response download(String target, Map<String, String> headers) {
        return withTimeout(LONGEST_TIMEOUT).openStream("GET", target, headers, new byte[0]);
    }

    /** The body of a {@code 200} response, as it arrives. */
    public InputStream stream(
            String method, String target, Map<String, String> headers, byte[] body) {
        return openStream(method, target, headers, body).stream();
    }

    private Response openStream(
            String method, String target, Map<String, String> headers, byte[] body) {
        Response response = open(new Request(method, target, headers, body), 1);
        if (response.status() != 200) {
            throw ProblemException.of(readResponse(response));
        }
        return response;
    }

    /**
     * @param steps the number of steps at the node, each of which may take the full timeout
     */
    private Response open(Request request, int steps) {
        return open(request, steps, Duration.ZERO);
    }

    private Response open(Request request, int steps, Duration wait) {
        request.headers().forEach(ApiClient::requireValidHeaderValue);
        String millis = request.headers().getOrDefault(TIMEOUT_HEADER, "");
        // A malformed timeout is sent unchanged,
        // so that the node rejects it and reports the valid range.
        Coterie clientWithTimeout =
                millis.matches("[0-9]{1,5}")
                        ? client.withTimeout(
                                TIMEOUT_MARGIN
                                        .plus(wait)
                                        .plusMillis(steps * Long.parseLong(millis)))
                        : wait.isZero() ? client : client.withTimeout(LONGEST_TIMEOUT);
        try {
            Response response = clientWithTimeout.open(request).join();
            if (retries != null) {
                retries.onResponse();
            }
            return response;
        } catch (CompletionException e) {
            throw e.getCause() instanceof CoterieException failure
                    ? new UnreachableException(failure)
                    : e;
        } catch (IllegalArgumentException e) {
            throw new ProblemException("bad-request: " + e.getMessage());
        }
    }

    private static void requireValidHeaderValue(String header, String value) {
        if (value.chars().anyMatch(c -> c > 0xFF || c == 0x7F || (c < ' ' && c != '\t'))) {
            throw new ProblemException(
                    "bad-request: the value of "
                            + header
                            + " has a control character or a character outside Latin-1");
        }
    }

    private static ApiResponse readResponse(Response response) {
        try {
            return new ApiResponse(response.status(), response.body(), response::header);
        } catch (CoterieException e) {
            throw new UnreachableException(e);
        }
    }

    /**
     * Fails if a proxy's path normalization would change the key. Probes this once by reading an
     * absent key, which the node echoes in its 404 response.
     */
    public void requireProxyPreservesKeyPath(String bucket, byte[] key) {
        if (isPathPreserved
                || !NORMALIZABLE_KEY.matcher(new String(key, StandardCharsets.ISO_8859_1)).find()
                || !Key.isClientBucket(bucket)
                || key.length > Key.MAX_KEY_BYTES) {
            return;
        }
        Key probe =
                Key.of(
                        bucket,
                        ("/" + UUID.randomUUID() + "//a/./b/../c")
                                .getBytes(StandardCharsets.UTF_8));
        ApiResponse response =
                request(
                        "GET",
                        KeySpacePath.ORDINARY.path(bucket, probe.bytes()),
                        Map.of("Coterie-R", "one"),
                        null);
        if (!response.isNotFoundFor(probe)) {
            response.requireSuccessOrNotFound();
            throw pathChangedError(Key.of(bucket, key));
        }
        isPathPreserved = true;
    }

    public static ProblemException pathChangedError(Key key) {
        return new ProblemException(
                "path-changed: a proxy does not pass on the path of '"
                        + key
                        + "' unchanged; use the URL of a node, or turn off the proxy's path normalization");
    }

    /**
     * Whether the cluster uses strong keys. Call this before probing for strong keys, because the
     * first request for one enables the feature in the cluster.
     */
    public boolean hasStrongKeys() {
        return getJson("/v1/node").at("/strong/inUse").asBoolean();
    }

    /** The caller's name and roles. */
    public JsonNode caller() {
        return getJson("/v1/caller");
    }

    private static List<Grant> grantsOf(JsonNode caller) {
        return caller.path("roles")
                .valueStream()
                .map(text -> Grant.parse(text.asString()))
                .toList();
    }

    public boolean hasRole(Grant.Role role, String bucket) {
        return grantsOf(caller()).stream().anyMatch(grant -> grant.allows(role, bucket));
    }

    /**
     * Fails unless the caller has the role on all buckets, so that a command does not stop halfway.
     */
    public void requireRole(Grant.Role role, Collection<String> buckets) {
        JsonNode caller = caller();
        List<Grant> grants = grantsOf(caller);
        for (String bucket : buckets) {
            if (grants.stream().noneMatch(grant -> grant.allows(role, bucket))) {
                throw ProblemException.forbidden(
                        "this command requires the role %s:%s, but '%s' has %s; nothing was changed"
                                .formatted(role, bucket, caller.path("name").asString(), grants));
            }
        }
    }

    /** Whether a bucket with these properties has R + W > N. */
    public static boolean quorumsOverlap(JsonNode properties) {
        int n = properties.path("n").asInt();
        return quorumSize(properties.path("r"), n) + quorumSize(properties.path("w"), n) > n;
    }

    /** Resolves the {@code r} or {@code w} of a bucket's properties. */
    public static int quorumSize(JsonNode count, int n) {
        return switch (count.asString()) {
            case "all" -> n;
            case "quorum" -> n / 2 + 1;
            default -> count.asInt(1);
        };
    }

    /** The number of hints that the reachable members hold, or 0 if the caller may not see it. */
    public long pendingHintCount() {
        return safetyOfMembers()
                .valueStream()
                .flatMap(node -> node.path("hints").valueStream())
                .mapToLong(target -> target.path("hints").asLong())
                .sum();
    }

    /** The members that report lost keys or ranges. Empty if the caller may not see the status. */
    public List<String> membersWithLosses() {
        return safetyOfMembers()
                .valueStream()
                .filter(node -> node.path("losses").asLong() > 0)
                .map(node -> node.path("id").asString())
                .toList();
    }

    private JsonNode safetyOfMembers() {
        ApiResponse safety = get("/v1/cluster/safety");
        return safety.status() == 200 ? safety.json().path("nodes") : MissingNode.getInstance();
    }

    /** A bucket's properties. */
    public JsonNode bucketProperties(String bucket) {
        return bucketProperties(bucket, Map.of());
    }

    public JsonNode bucketProperties(String bucket, Map<String, String> headers) {
        String name = PercentEncoding.encodeForTarget(bucket.getBytes(StandardCharsets.UTF_8));
        return request("GET", "/v1/buckets/" + name, headers, null).json();
    }

    /** For one of a command's many reads, so that a brief overload does not end the command. */
    public ApiResponse getDespiteOverload(String target, Map<String, String> headers) {
        return new Retries(Retries.BACKOFF)
                .run(
                        () -> {
                            ApiResponse response = request("GET", target, headers, null);
                            return response.status() == 429 ? response.requireSuccess() : response;
                        },
                        "",
                        RequestException::isOverload);
    }

    public ApiResponse get(String target) {
        return request("GET", target, Map.of(), null);
    }
}
