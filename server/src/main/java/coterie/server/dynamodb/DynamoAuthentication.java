package coterie.server.dynamodb;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.Credential;
import coterie.dynamodb.auth.SignedRequest;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.http.edge.Authentication;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.RequestRejectedException;
import coterie.security.AccessKeys;
import coterie.security.TokenRotation;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the caller of a DynamoDB request by its signature. An unsigned request is
 * authenticated like a request to Coterie's own HTTP API, so the console and the CLI need no access
 * key.
 */
record DynamoAuthentication(
        Authentication tokenAuthentication, ClusterView cluster, AccessKeys keys) {

    private static final String WRONG_KEY =
            "The security token included in the request is invalid.";

    /** The identity that a request's headers claim. */
    interface UnverifiedCaller {
        /** Returns the caller, or null if the signature is wrong. */
        @Nullable Credential verify(byte[] body);
    }

    /**
     * Runs the checks that need only the headers, so that a request can be rejected before its body
     * is buffered.
     */
    void authenticateHeaders(
            HttpExchange exchange, String host, Consumer<UnverifiedCaller> onHeadersAccepted) {
        String header = exchange.headers().get(HttpHeaders.AUTHORIZATION);
        if (header == null || !header.startsWith("AWS4-")) {
            tokenAuthentication.identify(exchange, caller -> onHeadersAccepted.accept(_ -> caller));
            return;
        }
        if (tokenAuthentication.anonymous() != null
                && !isKeyIssuedByCluster(SignedRequest.claimedKeyId(header))) {
            // AWS SDKs sign every request, so a key that this cluster did not issue is treated as
            // an anonymous caller.
            onHeadersAccepted.accept(_ -> tokenAuthentication.anonymous());
            return;
        }
        SignedRequest signed = parse(header, exchange.headers(), host);
        if (!keys.isEnabled()) {
            exchange.sendProblem(
                    DynamoResponder.unauthorized(
                            ErrorType.UNRECOGNIZED_CLIENT, AccessKeys.DISABLED));
        } else if (credential(signed) == null) {
            rejectWrongKey(exchange);
        } else {
            onHeadersAccepted.accept(body -> verify(signed, body));
        }
    }

    private boolean isKeyIssuedByCluster(String keyId) {
        Credential storedCredential = cluster.credentials().get(keyId);
        return keys.isEnabled() && storedCredential != null && !storedCredential.hash().isEmpty();
    }

    void rejectWrongKey(HttpExchange exchange) {
        tokenAuthentication.rejectAfterDelay(
                exchange, DynamoResponder.unauthorized(ErrorType.UNRECOGNIZED_CLIENT, WRONG_KEY));
    }

    private static SignedRequest parse(String authorization, MultiMap headers, String host) {
        try {
            return new SignedRequest(
                    authorization,
                    name -> name.equals("host") ? List.of(host) : headers.getAll(name),
                    Instant.now());
        } catch (DynamoException e) {
            throw new RequestRejectedException(
                    DynamoResponder.unauthorized(e.type(), String.valueOf(e.getMessage())));
        }
    }

    private @Nullable Credential verify(SignedRequest signed, byte[] body) {
        // The token may have been revoked while the body arrived.
        Credential storedCredential = credential(signed);
        return storedCredential != null && signed.isSignedBy(keys.secrets(storedCredential), body)
                ? TokenRotation.withoutRotationSuffix(storedCredential)
                : null;
    }

    private @Nullable Credential credential(SignedRequest signed) {
        return cluster.credentials().get(signed.accessKeyId());
    }
}
