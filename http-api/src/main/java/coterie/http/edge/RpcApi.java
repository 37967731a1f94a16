package coterie.http.edge;

import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Problem;
import io.vertx.core.http.HttpServerRequest;

/**
 * A second API on the client port, whose requests are all {@code POST /}. It shares the edge's
 * limits, but authenticates its callers and formats its errors itself.
 */
public interface RpcApi {

    /** Classifies a request for metrics and traces. */
    ApiOperation operation(HttpServerRequest request);

    /**
     * Handles a request, or throws {@code RequestRejectedException}.
     *
     * @param host the {@code Host} header as the client sent it
     */
    void serve(HttpExchange exchange, String host);

    /** Sends a problem in this API's error format. */
    void reject(HttpExchange exchange, Problem problem);
}
