package coterie.http.edge;

import static coterie.http.protocol.ApiOperation.DELETE;
import static coterie.http.protocol.ApiOperation.GET;
import static coterie.http.protocol.ApiOperation.PUT;
import static coterie.http.protocol.ApiOperation.RESTORE;
import static coterie.http.protocol.ApiOperation.STRONG_DELETE;
import static coterie.http.protocol.ApiOperation.STRONG_GET;
import static coterie.http.protocol.ApiOperation.STRONG_PUT;
import static coterie.http.protocol.ApiOperation.TRANSACTION;
import static coterie.http.protocol.ApiOperation.UPDATE;

import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.RequestRejectedException;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.util.Set;

/**
 * The headers on which a caller relies for a guarantee, each with the operations on which it acts.
 * Every other operation rejects it, so that a new route cannot ignore one by accident.
 */
public enum RequestOption {
    FENCE(
            "Coterie-Fence",
            "one strong key or a transaction, not to an ordinary key, a listing or a snapshot",
            Set.of(STRONG_GET, STRONG_PUT, STRONG_DELETE, RESTORE, TRANSACTION)),
    REQUEST_ID(
            "Coterie-Request-Id",
            "a write of one strong key, or an update of a map. To resend another write, use"
                    + " Coterie-Attempt",
            Set.of(UPDATE, STRONG_PUT, STRONG_DELETE, RESTORE)),
    CONTEXT(
            "Coterie-Context",
            "one ordinary key, under /v1/kv",
            Set.of(GET, PUT, UPDATE, DELETE, RESTORE)),
    TTL("Coterie-TTL", "PUT, POST and PATCH of one key", Set.of(PUT, UPDATE, STRONG_PUT, RESTORE)),
    EXPIRES(
            "Coterie-Expires",
            "PUT, POST and PATCH of one key",
            Set.of(PUT, UPDATE, STRONG_PUT, RESTORE));

    private static final RequestOption[] ALL = values();

    @SuppressWarnings("ImmutableEnumChecker") // Vert.x's optimized names are immutable
    private final CharSequence header;

    private final String scope;

    @SuppressWarnings("ImmutableEnumChecker") // from Set.of
    private final Set<ApiOperation> operations;

    RequestOption(String header, String scope, Set<ApiOperation> operations) {
        this.header = HttpHeaders.createOptimized(header);
        this.scope = scope;
        this.operations = operations;
    }

    public CharSequence header() {
        return header;
    }

    /**
     * Checks that the operation acts on every option of a request.
     *
     * @throws RequestRejectedException if a header would have no effect on the operation
     */
    static void rejectUnused(ApiOperation operation, MultiMap headers) {
        for (RequestOption option : ALL) {
            if (headers.contains(option.header) && !option.operations.contains(operation)) {
                throw RequestRejectedException.badRequest(
                        option.header + " applies only to " + option.scope);
            }
        }
    }
}
