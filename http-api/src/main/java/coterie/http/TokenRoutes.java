package coterie.http;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.config.SecuritySettings;
import coterie.replication.agreed.Command;
import coterie.replication.agreed.Credential;
import coterie.replication.agreed.Grant;
import coterie.replication.cluster.ClusterView;
import coterie.ring.Key;
import coterie.security.Tokens;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** {@code /v1/tokens}: who may do what, on which the members agree. */
record TokenRoutes(ClusterView cluster, Proposals proposals, SecuritySettings security) {

    private static final int MAX_BODY_BYTES = 4_096;
    private static final String SUBJECT = "the list of tokens";

    /** Tells callers who they are taken for. */
    static void caller(HttpExchange exchange) {
        Credential caller = exchange.report().caller();
        exchange.json(
                200,
                new Caller(caller.name(), caller.grants().stream().map(Grant::toString).toList()));
    }

    private record Caller(String name, List<String> roles) {}

    void list(HttpExchange exchange) {
        exchange.json(
                200,
                Map.of(
                        "tokens",
                        cluster.agreed().credentials().values().stream()
                                .map(TokenRoutes::document)
                                .toList()));
    }

    private static Map<String, Object> document(Credential credential) {
        Map<String, Object> document = new LinkedHashMap<>();
        String other = credential.name().equals(Credential.ANONYMOUS) ? "anonymous" : "certificate";
        document.put("name", credential.name());
        document.put("kind", credential.hash().isEmpty() ? other : "token");
        document.put("roles", credential.grants().stream().map(Grant::toString).toList());
        return document;
    }

    void create(HttpExchange exchange, RequestTarget target) {
        String name = name(target);
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                bytes -> {
                    JsonNode body = Json.object(bytes);
                    Credential wished = credential(name, body);
                    boolean isCertificate = body.path("certificate").asBoolean();
                    if (isCertificate && !security.takesCertificates()) {
                        // As the first admin, it would lock everybody out.
                        throw new RequestRefused(
                                Problem.of(
                                        ProblemCode.CONFLICT,
                                        "no client can present the certificate of '"
                                                + name
                                                + "', because this node has no tls.client-ca"));
                    }
                    if (isCertificate || name.equals(Credential.ANONYMOUS)) {
                        add(exchange, wished, Map.of());
                        return;
                    }
                    String token = Tokens.create(name);
                    exchange.afterBlocking(
                            () -> Tokens.hash(token),
                            hash ->
                                    add(
                                            exchange,
                                            new Credential(name, hash, wished.grants()),
                                            Map.of("token", token)));
                });
    }

    /** The credential of a body, without a hash. */
    static Credential credential(String name, JsonNode body) {
        int members = body.path("certificate").isBoolean() ? 2 : 1;
        if (!body.path("roles").isArray() || body.size() != members) {
            throw RequestRefused.badRequest(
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
            throw RequestRefused.badRequest(String.valueOf(e.getMessage()));
        }
    }

    private void add(HttpExchange exchange, Credential credential, Map<String, String> secret) {
        Map<String, Object> answer = document(credential);
        answer.putAll(secret);
        propose(exchange, new Command.AddCredential(credential), () -> exchange.json(200, answer));
    }

    void revoke(HttpExchange exchange, RequestTarget target) {
        propose(exchange, new Command.RevokeCredential(name(target)), () -> exchange.end(204));
    }

    private static String name(RequestTarget target) {
        target.parameters(Set.of());
        String name = target.path().substring(target.path().lastIndexOf('/') + 1);
        if (!Key.isBucket(name) || name.equals(Authentication.ROOT.name())) {
            throw RequestRefused.badRequest(
                    "the name is '"
                            + name
                            + "', but must be 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._-, and not "
                            + Authentication.ROOT.name());
        }
        return name;
    }

    private void propose(HttpExchange exchange, Command command, Runnable agreed) {
        proposals.proposeOnceUpgraded(
                exchange,
                command,
                RequestHeaders.timeoutNanos(exchange.headers()),
                SUBJECT,
                _ -> agreed.run());
    }
}
