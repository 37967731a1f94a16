package coterie.http.admin;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.Authentication;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import coterie.security.AccessTokens;
import coterie.security.TokenRotation;
import io.vertx.core.http.HttpHeaders;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Handles {@code POST /v1/tokens}, which adds the credentials of a backup by their hashes. It
 * changes none that exists, so it can be repeated.
 */
public record TokenRestoreRoute(
        ClusterView cluster, MetadataProposer proposer, AccessPolicy access) {

    /** Enough for the most credentials, each with the most roles. */
    private static final int MAX_BODY_BYTES = 2 << 20;

    /** Another cost would let each login take any time. */
    private static final Pattern HASH = Pattern.compile("(\\$2a\\$08\\$[./A-Za-z0-9]{53})?");

    public void post(HttpExchange exchange) {
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                bytes -> {
                    List<Credential> restored = parse(Json.parseObject(bytes).path("tokens"));
                    if (!cluster.metadata().credentials().isEmpty()
                            || !access.rootTokens().isEmpty()) {
                        addMissing(exchange, restored);
                        return;
                    }
                    String header =
                            Objects.toString(exchange.headers().get(HttpHeaders.AUTHORIZATION), "");
                    String token = header.replaceFirst("(?i)^Bearer ", "").strip();
                    String certificate = exchange.client().certificateName();
                    exchange.runBlocking(
                            () ->
                                    restored.stream()
                                            .filter(credential ->
                                                    isAdmin(credential)
                                                            && identifies(
                                                                    credential, token, certificate))
                                            .findFirst(),
                            caller ->
                                    addMissing(
                                            exchange,
                                            Stream.concat(
                                                            Stream.of(
                                                                    caller.orElseThrow(
                                                                            TokenRestoreRoute
                                                                                    ::lockOut)),
                                                            restored.stream())
                                                    .distinct()
                                                    .toList()));
                });
    }

    private static RequestRejectedException lockOut() {
        return RequestRejectedException.conflict(
                "these tokens would lock you out; send the request with one of them that has the"
                        + " role admin:*, or create an admin token first");
    }

    private static boolean isAdmin(Credential credential) {
        return credential.allows(Grant.Role.ADMIN, Grant.ALL);
    }

    private static boolean identifies(Credential credential, String token, String certificate) {
        if (credential.hash().isEmpty()) {
            return token.isEmpty()
                    && (credential.name().equals(certificate)
                            || credential.name().equals(Credential.ANONYMOUS));
        }
        return credential.name().equals(AccessTokens.nameOf(token))
                && new AccessTokens().checkWithBcrypt(credential, token)
                        == AccessTokens.Verdict.VALID;
    }

    /** Returns the admins first, because a cluster's first credential must be one. */
    private List<Credential> parse(JsonNode tokens) {
        if (!tokens.isArray()
                || tokens.isEmpty()
                || tokens.size() > ClusterMetadata.MAX_CREDENTIALS) {
            throw RequestRejectedException.badRequest(
                    "'tokens' must be an array of 1 to "
                            + ClusterMetadata.MAX_CREDENTIALS
                            + " objects");
        }
        return tokens.valueStream()
                .map(TokenRestoreRoute::parseCredential)
                .sorted(Comparator.comparing(credential -> !isAdmin(credential)))
                .toList();
    }

    private static Credential parseCredential(JsonNode token) {
        String name = token.path("name").asString("");
        JsonNode hash = token.path("hash");
        try {
            if (!hash.isString() || !HASH.matcher(hash.asString()).matches()) {
                throw new IllegalArgumentException("'hash' must be empty, or as in a backup");
            }
            if (name.equals(Authentication.ROOT.name())) {
                throw new IllegalArgumentException("its name is reserved");
            }
            return new Credential(
                    name,
                    hash.asString(),
                    token.path("roles")
                            .valueStream()
                            .map(role -> Grant.parse(role.asString("")))
                            .toList());
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(
                    "the token '" + name + "' is invalid: " + e.getMessage());
        }
    }

    /**
     * A holder that has another credential gets none of the backup's, also under a rotated name.
     */
    private void addMissing(HttpExchange exchange, List<Credential> restored) {
        ClusterMetadata state = cluster.metadata();
        Set<String> kept = new TreeSet<>();
        state.credentials().values().stream()
                .filter(credential -> !restored.contains(credential))
                .forEach(credential -> kept.add(holder(credential)));
        kept.retainAll(restored.stream().map(TokenRestoreRoute::holder).toList());
        addNext(
                exchange,
                restored.stream()
                        .filter(credential ->
                                !kept.contains(holder(credential))
                                        && !state.credentials().containsKey(credential.name()))
                        .iterator(),
                kept);
    }

    private static String holder(Credential credential) {
        return TokenRotation.withoutRotationSuffix(credential).name();
    }

    private void addNext(HttpExchange exchange, Iterator<Credential> missing, Set<String> kept) {
        if (missing.hasNext()) {
            proposer.propose(
                    exchange,
                    new Command.AddCredential(missing.next()),
                    HeaderValues.timeoutNanos(exchange.headers()),
                    "the list of tokens",
                    _ -> addNext(exchange, missing, kept));
        } else {
            exchange.sendJson(200, Map.of("kept", kept));
        }
    }
}
