package coterie.http.edge;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.security.AccessTokens;
import coterie.security.Secrets;
import coterie.security.TokenRotation;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.Counter;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.http.HttpHeaders;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the caller of a request by access token, or else by client certificate. A caller with
 * neither is anonymous. Thread-safe.
 */
public final class Authentication {

    /** The delay of the first rejection for an address. It doubles with each further rejection. */
    static final long FIRST_DELAY_MILLIS = 50;

    private static final int MAX_DELAY_DOUBLINGS = 6;
    private static final int MAX_ADDRESSES = 10_000;

    /**
     * Once an address has reached the maximum delay, it is limited to one bcrypt check per this
     * interval.
     */
    private static final Duration THROTTLED_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final String BEARER = "Bearer ";
    private static final Problem INVALID_TOKEN =
            unauthorized("the access token is invalid or was revoked");

    /**
     * Schemes that are ignored, because a proxy with its own login may forward such credentials.
     */
    private static final Pattern PROXY_AUTH_SCHEMES =
            Pattern.compile("(?i)(Basic|Digest|Negotiate|NTLM) ");

    private static final List<Grant> ALL_GRANTS = List.of(new Grant(Grant.Role.ADMIN, Grant.ALL));
    private static final Credential ANONYMOUS_ADMIN =
            new Credential(Credential.ANONYMOUS, "", ALL_GRANTS);
    public static final Credential ROOT = new Credential("root-token-file", "", ALL_GRANTS);

    private final ClusterView cluster;
    private final Secrets rootTokens;
    private final WorkerExecutor bcryptWorker;
    private final AccessTokens tokens = new AccessTokens();
    private final Counter rejections;
    private final Cache<String, Integer> failuresByAddress = newAddressCache(Duration.ofMinutes(1));
    private final Cache<String, Boolean> throttledAddresses =
            newAddressCache(THROTTLED_CHECK_INTERVAL);

    Authentication(Vertx vertx, ClusterView cluster, Secrets rootTokens, Meters meters) {
        this.cluster = cluster;
        this.rootTokens = rootTokens;
        // A single thread, so that token guessing cannot use more than one core. The limit on
        // requests in flight bounds its queue.
        this.bcryptWorker = vertx.createSharedWorkerExecutor("bcrypt", 1);
        this.rejections =
                meters.counter(
                        "coterie.http.wrong.tokens",
                        "Requests with an invalid or revoked access token");
    }

    private static <V> Cache<String, V> newAddressCache(Duration retention) {
        return Caffeine.newBuilder()
                .executor(Runnable::run)
                .maximumSize(MAX_ADDRESSES)
                .expireAfterWrite(retention)
                .build();
    }

    /**
     * Whether authentication is disabled because no credentials exist. Every caller then has full
     * access.
     */
    public boolean isDisabled() {
        return cluster.credentials().isEmpty() && rootTokens.isEmpty();
    }

    /** The caller of a request without credentials, or null if such requests are rejected. */
    public @Nullable Credential anonymous() {
        return isDisabled() ? ANONYMOUS_ADMIN : credentials().get(Credential.ANONYMOUS);
    }

    /** Whether the request may be served although it proves no identity. */
    boolean mayBeAnonymous(HttpExchange exchange) {
        if (anonymous() == null) {
            return false;
        }
        // A bearer token is verified unless authentication is disabled.
        String token = isDisabled() ? null : token(exchange);
        return token == null || token.isEmpty();
    }

    /**
     * Identifies the caller, or rejects the request. The callback runs immediately or later on the
     * request's event loop.
     */
    public void identify(HttpExchange exchange, Consumer<Credential> onIdentified) {
        // Captured before the verification, so that a later recheck detects credentials that
        // changed in between.
        Map<String, Credential> checkedCredentials = credentials();
        verify(
                exchange,
                caller -> {
                    exchange.setGrantedAccess(
                            new GrantedAccess(
                                    this::credentials,
                                    checkedCredentials,
                                    () -> revalidate(exchange, caller)));
                    onIdentified.accept(caller);
                });
    }

    private void verify(HttpExchange exchange, Consumer<Credential> onIdentified) {
        if (isDisabled()) {
            onIdentified.accept(ANONYMOUS_ADMIN);
            return;
        }
        Map<String, Credential> credentials = credentials();
        String token = token(exchange);
        if (token == null) {
            onIdentified.accept(
                    identifyWithoutToken(exchange.client().certificateName(), credentials));
            return;
        }
        Credential credential = credentials.get(AccessTokens.nameOf(token));
        if (rootTokens.contains(token)) {
            onIdentified.accept(ROOT);
        } else if (credential == null) {
            reject(exchange);
        } else {
            switch (tokens.checkCached(credential, token)) {
                case VALID -> onIdentified.accept(TokenRotation.withoutRotationSuffix(credential));
                case INVALID -> reject(exchange);
                case UNCHECKED -> checkOnWorker(exchange, credential, token, onIdentified);
            }
        }
    }

    private Map<String, Credential> credentials() {
        return cluster.credentials();
    }

    /**
     * Identifies the caller of a request in progress, without blocking or a delay.
     *
     * @throws RequestRejectedException if its credentials are no longer valid
     */
    private Credential revalidate(HttpExchange exchange, Credential previous) {
        String token = token(exchange);
        if (isDisabled() || (token != null && rootTokens.contains(token))) {
            return previous;
        }
        if (token == null) {
            return identifyWithoutToken(exchange.client().certificateName(), credentials());
        }
        Credential credential = credentials().get(AccessTokens.nameOf(token));
        if (credential == null || credential.hash().isEmpty()) {
            throw new RequestRejectedException(INVALID_TOKEN);
        }
        if (credential.hash().equals(previous.hash())) {
            return previous;
        }
        // If authentication was disabled when the request began, its token was never verified and
        // may be valid, so the client should retry.
        throw new RequestRejectedException(
                previous.equals(ANONYMOUS_ADMIN)
                        ? Problem.notReady("access control was turned on; repeat the request")
                        : INVALID_TOKEN);
    }

    /**
     * The bearer token: null if the request has no credentials, and empty if it uses an unknown
     * scheme.
     */
    private static @Nullable String token(HttpExchange exchange) {
        String header = exchange.request().getHeader(HttpHeaders.AUTHORIZATION);
        if (header == null || PROXY_AUTH_SCHEMES.matcher(header).lookingAt()) {
            return null;
        }
        return header.regionMatches(true, 0, BEARER, 0, BEARER.length())
                ? header.substring(BEARER.length()).strip()
                : "";
    }

    static Credential identifyWithoutToken(
            String certificateName, Map<String, Credential> credentials) {
        Credential credential = credentials.get(certificateName);
        Credential caller =
                credential != null && credential.hash().isEmpty()
                        ? credential
                        : credentials.get(Credential.ANONYMOUS);
        if (caller == null) {
            throw new RequestRejectedException(
                    unauthorized(
                            certificateName.isEmpty()
                                    ? "this cluster requires an access token: send Authorization: Bearer TOKEN"
                                    : "the certificate of '"
                                            + certificateName
                                            + "' has no role in this cluster"));
        }
        return caller;
    }

    private void checkOnWorker(
            HttpExchange exchange,
            Credential credential,
            String token,
            Consumer<Credential> onIdentified) {
        String address = exchange.sender().address();
        exchange.request().pause();
        bcryptWorker
                .executeBlocking(() -> checkUnlessThrottled(address, credential, token), false)
                .onComplete(
                        verdict ->
                                exchange.resume(() -> {
                                    switch (verdict) {
                                        // Verified again, because the token may have been revoked
                                        // during the check.
                                        case VALID -> verify(exchange, onIdentified);
                                        case INVALID -> reject(exchange);
                                        case UNCHECKED ->
                                                exchange.sendProblem(
                                                        Problem.of(
                                                                        ProblemCode.OVERLOADED,
                                                                        "too many invalid access tokens from "
                                                                                + address)
                                                                .withHeader("Retry-After", "1"));
                                    }
                                }),
                        failure -> exchange.resume(() -> exchange.handleFailure(failure)));
    }

    private AccessTokens.Verdict checkUnlessThrottled(
            String address, Credential credential, String token) {
        AccessTokens.Verdict cachedVerdict = tokens.checkCached(credential, token);
        if (cachedVerdict != AccessTokens.Verdict.UNCHECKED
                || throttledAddresses.getIfPresent(address) != null) {
            return cachedVerdict;
        }
        AccessTokens.Verdict verdict = tokens.checkWithBcrypt(credential, token);
        if (verdict == AccessTokens.Verdict.INVALID
                && failuresByAddress.asMap().getOrDefault(address, 0) > MAX_DELAY_DOUBLINGS) {
            throttledAddresses.put(address, true);
        }
        return verdict;
    }

    private void reject(HttpExchange exchange) {
        rejectAfterDelay(exchange, INVALID_TOKEN);
    }

    /** Rejects wrong credentials, after a delay that grows with the failures of their address. */
    public void rejectAfterDelay(HttpExchange exchange, Problem problem) {
        rejections.increment();
        int count =
                failuresByAddress
                        .asMap()
                        .merge(
                                exchange.sender().address(),
                                1,
                                (previous, _) -> Math.min(previous, MAX_DELAY_DOUBLINGS) + 1);
        long millis = FIRST_DELAY_MILLIS << (count - 1);
        Runnable respond = () -> exchange.sendProblem(problem);
        if (exchange.request().isEnded()) {
            exchange.setTimer(millis, _ -> exchange.runGuarded(respond));
        } else {
            exchange.request().pause();
            exchange.setTimer(millis, _ -> exchange.resume(respond));
        }
    }

    static Problem unauthorized(String detail) {
        return Problem.of(ProblemCode.UNAUTHORIZED, detail)
                .withHeader("WWW-Authenticate", "Bearer realm=\"coterie\"");
    }
}
