package coterie.http.admin;

import static coterie.http.protocol.RequestRejectedException.conflict;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.document.TokensDocument;
import coterie.document.TokensDocument.Holder;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.Authentication;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.ring.Key;
import coterie.security.AccessKeys;
import coterie.security.AccessTokens;
import coterie.security.TokenRotation;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Handles {@code /v1/tokens}: access tokens and their roles, which are part of the cluster
 * metadata.
 */
public record TokenRoutes(ClusterView cluster, MetadataProposer proposer, AccessPolicy access) {

    private static final int MAX_BODY_BYTES = 4_096;
    private static final String PROPOSAL_SUBJECT = "the list of tokens";

    /** Returns the name and roles of the authenticated caller. */
    public static void caller(HttpExchange exchange) {
        Credential caller = exchange.telemetry().caller();
        exchange.sendJson(
                200,
                new Caller(caller.name(), caller.grants().stream().map(Grant::toString).toList()));
    }

    private record Caller(String name, List<String> roles) {}

    /** Returns the access key that is derived from the caller's token. */
    public void accessKey(HttpExchange exchange) {
        Credential caller = exchange.telemetry().caller();
        Credential stored =
                TokenRotation.credentialsOf(caller.name(), cluster.metadata()).stream()
                        .filter(credential ->
                                !credential.hash().isEmpty()
                                        && credential.hash().equals(caller.hash()))
                        .findAny()
                        .orElseThrow(() ->
                                conflict(
                                        "'"
                                                + caller.name()
                                                + "' has no access key; only tokens from"
                                                + " 'coterie token create' have one"));
        if (!access.accessKeys().isEnabled()) {
            throw conflict(AccessKeys.DISABLED);
        }
        exchange.sendJson(
                200, new AccessKey(stored.name(), access.accessKeys().secrets(stored).getFirst()));
    }

    private record AccessKey(String accessKeyId, String secretAccessKey) {}

    public void list(HttpExchange exchange) {
        Map<String, List<Credential>> byHolder =
                cluster.metadata().credentials().values().stream()
                        .map(TokenRotation::withoutRotationSuffix)
                        .collect(
                                Collectors.groupingBy(
                                        Credential::name, TreeMap::new, Collectors.toList()));
        List<Holder> holders =
                byHolder.values().stream()
                        .map(credentials ->
                                document(credentials.getLast(), credentials.size() - 1, null))
                        .toList();
        exchange.sendJson(200, new TokensDocument(holders));
    }

    private static Holder document(
            Credential credential, int previousTokenCount, @Nullable String token) {
        String kindWithoutToken =
                credential.name().equals(Credential.ANONYMOUS) ? "anonymous" : "certificate";
        String kind = credential.hash().isEmpty() ? kindWithoutToken : "token";
        List<String> roles = credential.grants().stream().map(Grant::toString).toList();
        return new Holder(credential.name(), kind, roles, previousTokenCount, token);
    }

    public void create(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                bytes -> {
                    JsonNode body = Json.parseObject(bytes);
                    Credential requested = parseCredential(name, body);
                    if (!TokenRotation.credentialsOf(name, cluster.metadata()).isEmpty()) {
                        throw conflict("the name '" + name + "' is taken; rotate or revoke it");
                    }
                    boolean isCertificate = body.path("certificate").asBoolean();
                    if (isCertificate && !access.acceptsCertificates()) {
                        // If this unusable credential were the first admin,
                        // it would lock out all clients.
                        throw conflict(
                                "no client can present the certificate of '"
                                        + name
                                        + "', because this node has no tls.client-ca");
                    }
                    if (isCertificate || name.equals(Credential.ANONYMOUS)) {
                        add(exchange, requested, null);
                        return;
                    }
                    String token = AccessTokens.create(name);
                    exchange.runBlocking(
                            () -> AccessTokens.hash(token),
                            hash ->
                                    add(
                                            exchange,
                                            new Credential(name, hash, requested.grants()),
                                            token));
                });
    }

    /** Parses a request body into a credential that has no hash yet. */
    public static Credential parseCredential(String name, JsonNode body) {
        int expectedFieldCount = body.path("certificate").isBoolean() ? 2 : 1;
        if (!body.path("roles").isArray() || body.size() != expectedFieldCount) {
            throw RequestRejectedException.badRequest(
                    "the body must have the array 'roles', may have the boolean 'certificate', and nothing else");
        }
        try {
            return new Credential(
                    name,
                    "",
                    body.path("roles")
                            .valueStream()
                            .map(role -> Grant.parse(role.asString("")))
                            .toList());
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(String.valueOf(e.getMessage()));
        }
    }

    private void add(HttpExchange exchange, Credential credential, @Nullable String token) {
        Holder response = document(credential, 0, token);
        propose(
                exchange,
                new Command.AddCredential(credential),
                _ -> exchange.sendJson(200, response));
    }

    /**
     * Adds a new token and keeps the old ones valid, so that the holder is not locked out if the
     * response is lost.
     */
    public void rotate(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        Credential newest = requireCredentials(name).getLast();
        if (newest.hash().isEmpty()) {
            throw conflict("'" + name + "' has roles, but no access token to rotate");
        }
        String nextName = TokenRotation.nextName(newest);
        if (nextName.length() > Key.MAX_BUCKET_LENGTH) {
            throw conflict(
                    "the new token would be stored as '"
                            + nextName
                            + "', which exceeds "
                            + Key.MAX_BUCKET_LENGTH
                            + " characters; create a token with a shorter name");
        }
        String token = AccessTokens.create(nextName);
        exchange.runBlocking(
                () -> new Credential(nextName, AccessTokens.hash(token), newest.grants()),
                added ->
                        propose(
                                exchange,
                                new Command.AddCredential(added),
                                state -> onRotated(exchange, state, newest, added, token)));
    }

    /**
     * Responds with the new token, or revokes it if the previous token was revoked meanwhile. A
     * rotation must not restore revoked roles.
     */
    private void onRotated(
            HttpExchange exchange,
            ClusterMetadata state,
            Credential previous,
            Credential added,
            String token) {
        Credential holder = TokenRotation.withoutRotationSuffix(added);
        if (previous.equals(state.credentials().get(previous.name()))) {
            exchange.sendJson(200, document(holder, 0, token));
            return;
        }
        propose(
                exchange,
                new Command.RevokeCredential(added.name()),
                _ ->
                        exchange.handleFailure(
                                conflict(
                                        "'"
                                                + holder.name()
                                                + "' was revoked during the rotation")));
    }

    public void revoke(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        ClusterMetadata state = cluster.metadata();
        List<Credential> credentials = TokenRotation.credentialsOf(name, state);
        if (credentials.size() > 1) {
            // Dry run, so that either all tokens are revoked or none, for example if the holder is
            // the last admin.
            for (Credential credential : credentials) {
                CommandResult result = state.apply(new Command.RevokeCredential(credential.name()));
                if (result.rejection() != null) {
                    throw new RequestRejectedException(
                            MetadataProposer.problem(result.rejection()));
                }
                state = result.state();
            }
        }
        // This node's metadata may be stale,
        // so the metadata log decides whether an unknown name exists.
        revokeOldestTokens(
                exchange, name, credentials.isEmpty() ? name : credentials.getFirst().name(), 0);
    }

    public void revokePrevious(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        List<Credential> credentials = requireCredentials(name);
        if (credentials.size() == 1) {
            // Reported as an error, because this node may not have learned of the rotation yet.
            throw new RequestRejectedException(
                    Problem.notFound("'" + name + "' has no previous token"));
        }
        revokeOldestTokens(exchange, name, credentials.getFirst().name(), 1);
    }

    /** Revokes a holder's tokens, oldest first, until {@code keepCount} remain. */
    private void revokeOldestTokens(
            HttpExchange exchange, String holder, String oldest, int keepCount) {
        propose(
                exchange,
                new Command.RevokeCredential(oldest),
                state -> {
                    List<Credential> remaining = TokenRotation.credentialsOf(holder, state);
                    if (remaining.size() > keepCount) {
                        revokeOldestTokens(
                                exchange, holder, remaining.getFirst().name(), keepCount);
                    } else {
                        exchange.end(204);
                    }
                });
    }

    private List<Credential> requireCredentials(String name) {
        List<Credential> credentials = TokenRotation.credentialsOf(name, cluster.metadata());
        if (credentials.isEmpty()) {
            throw new RequestRejectedException(
                    Problem.notFound("there is no token '" + name + "'"));
        }
        return credentials;
    }

    private static String name(RequestTarget target) {
        target.parseAllowedParameters(Set.of());
        String name = target.path().split("/", -1)[3];
        if (!Key.isValidName(name) || name.equals(Authentication.ROOT.name())) {
            throw HeaderValues.invalidValue(
                    "the name",
                    name,
                    "1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._-, and not "
                            + Authentication.ROOT.name());
        }
        return name;
    }

    private void propose(
            HttpExchange exchange, Command command, Consumer<ClusterMetadata> onAccepted) {
        proposer.propose(
                exchange,
                command,
                HeaderValues.timeoutNanos(exchange.headers()),
                PROPOSAL_SUBJECT,
                onAccepted);
    }
}
