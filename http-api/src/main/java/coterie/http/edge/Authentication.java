package coterie.http.edge;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.Credential;
import coterie.replication.membership.metadata.Grant;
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

    /** The first rejection of an address waits so long, and each further one twice as long. */
    static final long FIRST_DELAY_MILLIS = 50;

    private static final int MAX_DOUBLINGS = 6;
    private static final int MAX_ADDRESSES = 10_000;

    /**
     * An address that has failed more often than it takes to reach the longest delay gets one run
     * of bcrypt in this time.
     */
    private static final Duration BETWEEN_GUESSES = Duration.ofSeconds(1);

    private static final String BEARER = "Bearer ";
    private static final Problem INVALID_TOKEN =
            unauthorized("the access token is invalid or was revoked");

    /** A proxy with a login of its own passes the client's credentials on. */
    private static final Pattern OF_A_PROXY = Pattern.compile("(?i)(Basic|Digest|Negotiate|NTLM) ");

    private static final List<Grant> EVERYTHING = List.of(new Grant(Grant.Role.ADMIN, Grant.ALL));
    private static final Credential EVERYBODY =
            new Credential(Credential.ANONYMOUS, "", EVERYTHING);
    public static final Credential ROOT = new Credential("root-token-file", "", EVERYTHING);

    private final ClusterView cluster;
    private final Secrets rootTokens;
    private final WorkerExecutor hashing;
    private final AccessTokens tokens = new AccessTokens();
    private final Counter refusals;
    private final Cache<String, Integer> failures = byAddress(Duration.ofMinutes(1));
    private final Cache<String, Boolean> justGuessed = byAddress(BETWEEN_GUESSES);

    Authentication(Vertx vertx, ClusterView cluster, Secrets rootTokens, Meters meters) {
        this.cluster = cluster;
        this.rootTokens = rootTokens;
        // One thread, so that guesses never take more than a core; the limit of requests bounds its
        // queue.
        this.hashing = vertx.createSharedWorkerExecutor("bcrypt", 1);
        this.refusals =
                meters.counter(
                        "coterie.http.wrong.tokens",
                        "Requests with an invalid or revoked access token");
    }

    private static <V> Cache<String, V> byAddress(Duration memory) {
        return Caffeine.newBuilder()
                .executor(Runnable::run)
                .maximumSize(MAX_ADDRESSES)
                .expireAfterWrite(memory)
                .build();
    }

    /** Whether every caller has full access, because there are no access tokens. */
    public boolean isOpen() {
        return cluster.agreed().credentials().isEmpty() && rootTokens.isEmpty();
    }

    /** The caller of a request without credentials, or null if such requests are rejected. */
    public @Nullable Credential anonymous() {
        return isOpen() ? EVERYBODY : credentials().get(Credential.ANONYMOUS);
    }

    /** Tells who asks, at once or later on the request's loop, or rejects the request. */
    public void identify(HttpExchange exchange, Consumer<Credential> known) {
        // Read first, so that a change during the identification is noticed later.
        Map<String, Credential> checked = credentials();
        verify(
                exchange,
                caller -> {
                    exchange.grant(
                            new GrantedAccess(
                                    this::credentials,
                                    checked,
                                    () -> identifyAgain(exchange, caller)));
                    known.accept(caller);
                });
    }

    private void verify(HttpExchange exchange, Consumer<Credential> known) {
        if (isOpen()) {
            known.accept(EVERYBODY);
            return;
        }
        Map<String, Credential> all = credentials();
        String token = token(exchange);
        if (token == null) {
            known.accept(withoutToken(exchange.client().certified(), all));
            return;
        }
        Credential named = all.get(AccessTokens.nameOf(token));
        if (rootTokens.include(token)) {
            known.accept(ROOT);
        } else if (named == null) {
            reject(exchange);
        } else {
            switch (tokens.recall(named, token)) {
                case RIGHT -> known.accept(TokenRotation.asHolder(named));
                case WRONG -> reject(exchange);
                case UNCHECKED -> check(exchange, named, token, known);
            }
        }
    }

    private Map<String, Credential> credentials() {
        return cluster.agreed().credentials();
    }

    /**
     * Identifies the caller of a request in progress, without blocking or a delay.
     *
     * @throws RequestRejectedException if its credentials are no longer valid
     */
    private Credential identifyAgain(HttpExchange exchange, Credential before) {
        String token = token(exchange);
        if (isOpen() || (token != null && rootTokens.include(token))) {
            return before;
        }
        if (token == null) {
            return withoutToken(exchange.client().certified(), credentials());
        }
        Credential named = credentials().get(AccessTokens.nameOf(token));
        if (named == null || named.hash().isEmpty()) {
            throw new RequestRejectedException(INVALID_TOKEN);
        }
        if (named.hash().equals(before.hash())) {
            return before;
        }
        // A node that knew no tokens yet has not verified this one, which may be valid.
        throw new RequestRejectedException(
                before.equals(EVERYBODY)
                        ? Problem.notReady("access control was turned on; repeat the request")
                        : INVALID_TOKEN);
    }

    /** The bearer token: null if the request has no credentials, and empty if it has other ones. */
    private static @Nullable String token(HttpExchange exchange) {
        String header = exchange.request().getHeader(HttpHeaders.AUTHORIZATION);
        if (header == null || OF_A_PROXY.matcher(header).lookingAt()) {
            return null;
        }
        return header.regionMatches(true, 0, BEARER, 0, BEARER.length())
                ? header.substring(BEARER.length()).strip()
                : "";
    }

    private static Credential withoutToken(String certified, Map<String, Credential> all) {
        Credential named = all.get(certified);
        Credential caller =
                named != null && named.hash().isEmpty() ? named : all.get(Credential.ANONYMOUS);
        if (caller == null) {
            throw new RequestRejectedException(
                    unauthorized(
                            certified.isEmpty()
                                    ? "this cluster requires an access token: send Authorization: Bearer TOKEN"
                                    : "the certificate of '"
                                            + certified
                                            + "' has no role in this cluster"));
        }
        return caller;
    }

    private void check(
            HttpExchange exchange, Credential named, String token, Consumer<Credential> known) {
        String address = exchange.client().address();
        exchange.request().pause();
        hashing.executeBlocking(() -> judge(address, named, token), false)
                .onComplete(
                        verdict ->
                                exchange.resume(() -> {
                                    switch (verdict) {
                                        // It may have been revoked meanwhile.
                                        case RIGHT -> verify(exchange, known);
                                        case WRONG -> reject(exchange);
                                        case UNCHECKED ->
                                                exchange.problem(
                                                        Problem.of(
                                                                        ProblemCode.OVERLOADED,
                                                                        "too many invalid access tokens from "
                                                                                + address)
                                                                .withHeader("Retry-After", "1"));
                                    }
                                }),
                        failure -> exchange.resume(() -> exchange.failed(failure)));
    }

    private AccessTokens.Verdict judge(String address, Credential named, String token) {
        AccessTokens.Verdict recalled = tokens.recall(named, token);
        if (recalled != AccessTokens.Verdict.UNCHECKED
                || justGuessed.getIfPresent(address) != null) {
            return recalled;
        }
        AccessTokens.Verdict verdict = tokens.check(named, token);
        if (verdict == AccessTokens.Verdict.WRONG
                && failures.asMap().getOrDefault(address, 0) > MAX_DOUBLINGS) {
            justGuessed.put(address, true);
        }
        return verdict;
    }

    private void reject(HttpExchange exchange) {
        rejectAfterDelay(exchange, INVALID_TOKEN);
    }

    /** Rejects wrong credentials, after a delay that grows with the failures of their address. */
    public void rejectAfterDelay(HttpExchange exchange, Problem problem) {
        refusals.increment();
        int count =
                failures.asMap()
                        .merge(
                                exchange.client().address(),
                                1,
                                (before, _) -> Math.min(before, MAX_DOUBLINGS) + 1);
        long millis = FIRST_DELAY_MILLIS << (count - 1);
        Runnable respond = () -> exchange.problem(problem);
        if (exchange.request().isEnded()) {
            exchange.context().setTimer(millis, _ -> exchange.attempt(respond));
        } else {
            exchange.request().pause();
            exchange.context().setTimer(millis, _ -> exchange.resume(respond));
        }
    }

    static Problem unauthorized(String detail) {
        return Problem.of(ProblemCode.UNAUTHORIZED, detail)
                .withHeader("WWW-Authenticate", "Bearer realm=\"coterie\"");
    }
}
