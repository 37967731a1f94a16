package coterie.http.admin;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.http.document.TokensDocument;
import coterie.http.document.TokensDocument.Holder;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.Authentication;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Json;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.http.edge.VersionGate;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.CommandResult;
import coterie.replication.membership.metadata.Credential;
import coterie.replication.membership.metadata.Grant;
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

/**
 * Handles {@code /v1/tokens}: access tokens and their roles, which are part of the cluster
 * metadata.
 */
public record TokenRoutes(ClusterView cluster, MetadataProposer proposals, AccessPolicy access) {

    private static final int MAX_BODY_BYTES = 4_096;
    private static final String SUBJECT = "the list of tokens";

    /** Tells callers who they are taken for. */
    public static void caller(HttpExchange exchange) {
        Credential caller = exchange.report().caller();
        exchange.json(
                200,
                new Caller(caller.name(), caller.grants().stream().map(Grant::toString).toList()));
    }

    private record Caller(String name, List<String> roles) {}

    /** Returns the access key that is derived from the caller's token. */
    public void accessKey(HttpExchange exchange) {
        Credential caller = exchange.report().caller();
        Credential stored =
                TokenRotation.of(caller.name(), cluster.agreed()).stream()
                        .filter(one -> !one.hash().isEmpty() && one.hash().equals(caller.hash()))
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
        exchange.json(
                200, new AccessKey(stored.name(), access.accessKeys().secrets(stored).getFirst()));
    }

    private record AccessKey(String accessKeyId, String secretAccessKey) {}

    public void list(HttpExchange exchange) {
        Map<String, List<Credential>> byHolder =
                cluster.agreed().credentials().values().stream()
                        .map(TokenRotation::asHolder)
                        .collect(
                                Collectors.groupingBy(
                                        Credential::name, TreeMap::new, Collectors.toList()));
        List<Holder> holders =
                byHolder.values().stream()
                        .map(all -> document(all.getLast(), all.size() - 1, null))
                        .toList();
        exchange.json(200, new TokensDocument(holders));
    }

    private static Holder document(Credential credential, int previous, @Nullable String token) {
        String other = credential.name().equals(Credential.ANONYMOUS) ? "anonymous" : "certificate";
        String kind = credential.hash().isEmpty() ? other : "token";
        List<String> roles = credential.grants().stream().map(Grant::toString).toList();
        return new Holder(credential.name(), kind, roles, previous, token);
    }

    public void create(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                bytes -> {
                    JsonNode body = Json.object(bytes);
                    Credential wished = credential(name, body);
                    for (Grant grant : wished.grants()) {
                        VersionGate.requireForName(cluster, grant.buckets());
                    }
                    if (!TokenRotation.of(name, cluster.agreed()).isEmpty()) {
                        throw conflict("the name '" + name + "' is taken; rotate or revoke it");
                    }
                    boolean isCertificate = body.path("certificate").asBoolean();
                    if (isCertificate && !access.takesCertificates()) {
                        // As the first admin, it would lock everybody out.
                        throw conflict(
                                "no client can present the certificate of '"
                                        + name
                                        + "', because this node has no tls.client-ca");
                    }
                    if (isCertificate || name.equals(Credential.ANONYMOUS)) {
                        add(exchange, wished, null);
                        return;
                    }
                    String token = AccessTokens.create(name);
                    exchange.afterBlocking(
                            () -> AccessTokens.hash(token),
                            hash ->
                                    add(
                                            exchange,
                                            new Credential(name, hash, wished.grants()),
                                            token));
                });
    }

    /** The credential of a body, without a hash. */
    public static Credential credential(String name, JsonNode body) {
        int members = body.path("certificate").isBoolean() ? 2 : 1;
        if (!body.path("roles").isArray() || body.size() != members) {
            throw RequestRejectedException.badRequest(
                    "the body must have the array 'roles', may have the boolean 'certificate', and nothing else");
        }
        try {
            return new Credential(
                    name,
                    "",
                    body.path("roles")
                            .valueStream()
                            .map(role -> Grant.parse(role.asText()))
                            .toList());
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(String.valueOf(e.getMessage()));
        }
    }

    private void add(HttpExchange exchange, Credential credential, @Nullable String token) {
        Holder answer = document(credential, 0, token);
        propose(exchange, new Command.AddCredential(credential), _ -> exchange.json(200, answer));
    }

    /** Adds a token and revokes none, so a lost response locks nobody out. */
    public void rotate(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        Credential newest = existing(name).getLast();
        if (newest.hash().isEmpty()) {
            throw conflict("'" + name + "' has roles, but no access token to rotate");
        }
        String next = TokenRotation.nextName(newest);
        if (next.length() > Key.MAX_BUCKET_LENGTH) {
            throw conflict(
                    "the new token would be stored as '"
                            + next
                            + "', which exceeds "
                            + Key.MAX_BUCKET_LENGTH
                            + " characters; create a token with a shorter name");
        }
        String token = AccessTokens.create(next);
        exchange.afterBlocking(
                () -> new Credential(next, AccessTokens.hash(token), newest.grants()),
                added ->
                        propose(
                                exchange,
                                new Command.AddCredential(added),
                                state -> rotated(exchange, state, newest, added, token)));
    }

    /** A rotation must not bring back roles that were revoked while it was in progress. */
    private void rotated(
            HttpExchange exchange,
            ClusterMetadata state,
            Credential from,
            Credential added,
            String token) {
        Credential holder = TokenRotation.asHolder(added);
        if (from.equals(state.credentials().get(from.name()))) {
            exchange.json(200, document(holder, 0, token));
            return;
        }
        propose(
                exchange,
                new Command.RevokeCredential(added.name()),
                _ ->
                        exchange.failed(
                                conflict(
                                        "'"
                                                + holder.name()
                                                + "' was revoked during the rotation")));
    }

    public void revoke(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        ClusterMetadata state = cluster.agreed();
        List<Credential> all = TokenRotation.of(name, state);
        if (all.size() > 1) {
            // Revokes all of them or none, also for the last admin.
            for (Credential one : all) {
                CommandResult applied = state.apply(new Command.RevokeCredential(one.name()));
                if (applied.rejected() != null) {
                    throw new RequestRejectedException(
                            MetadataProposer.problem(applied.rejected()));
                }
                state = applied.state();
            }
        }
        // This node may be behind, so the log decides whether an unknown name exists.
        revokeFrom(exchange, name, all.isEmpty() ? name : all.getFirst().name(), 0);
    }

    public void revokePrevious(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        List<Credential> all = existing(name);
        if (all.size() == 1) {
            // Not a success: this node may not have heard of the rotation yet.
            throw new RequestRejectedException(
                    Problem.notFound("'" + name + "' has no previous token"));
        }
        revokeFrom(exchange, name, all.getFirst().name(), 1);
    }

    /** Revokes a holder's tokens, oldest first, until so many are left. */
    private void revokeFrom(HttpExchange exchange, String holder, String oldest, int kept) {
        propose(
                exchange,
                new Command.RevokeCredential(oldest),
                state -> {
                    List<Credential> left = TokenRotation.of(holder, state);
                    if (left.size() > kept) {
                        revokeFrom(exchange, holder, left.getFirst().name(), kept);
                    } else {
                        exchange.end(204);
                    }
                });
    }

    private List<Credential> existing(String name) {
        List<Credential> all = TokenRotation.of(name, cluster.agreed());
        if (all.isEmpty()) {
            throw new RequestRejectedException(
                    Problem.notFound("there is no token '" + name + "'"));
        }
        return all;
    }

    private static RequestRejectedException conflict(String detail) {
        return new RequestRejectedException(Problem.of(ProblemCode.CONFLICT, detail));
    }

    private static String name(RequestTarget target) {
        target.parameters(Set.of());
        String name = target.path().split("/", -1)[3];
        if (!Key.isName(name) || name.equals(Authentication.ROOT.name())) {
            throw RequestRejectedException.badRequest(
                    "the name is '"
                            + name
                            + "', but must be 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._-, and not "
                            + Authentication.ROOT.name());
        }
        return name;
    }

    private void propose(HttpExchange exchange, Command command, Consumer<ClusterMetadata> agreed) {
        proposals.proposeOnceUpgraded(
                exchange, command, HeaderValues.timeoutNanos(exchange.headers()), SUBJECT, agreed);
    }
}
