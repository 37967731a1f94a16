package coterie.http.keys;

import static coterie.http.keys.body.MultiplexedRequest.Field.COTERIE_ATTEMPT;
import static coterie.http.keys.body.MultiplexedRequest.Field.COTERIE_CONTEXT;
import static coterie.http.keys.body.MultiplexedRequest.Field.COTERIE_EXPIRES;
import static coterie.http.keys.body.MultiplexedRequest.Field.COTERIE_OVERWRITE;
import static coterie.http.keys.body.MultiplexedRequest.Field.COTERIE_TTL;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.membership.ClusterView;
import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.MultiplexedRequest;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.List;

/**
 * A batch of independent requests, in which a client carries its concurrent calls. Each request
 * gets the status, headers and body that it would get alone, as soon as they are ready.
 */
record MultiplexedBatch(BatchRoute route, HttpExchange exchange, BatchRun run) {

    static final String CONTENT_TYPE = "application/vnd.coterie.multiplex";
    static final int MAX_BYTES = 256 << 10;

    /** A larger value would delay the results behind it, so its request must be sent alone. */
    static final int MAX_VALUE_BYTES = 32 << 10;

    private static final int SEND_ALONE = 303;

    void post(long timeoutNanos) {
        if (exchange.headers().contains(RequestHeaders.ATTEMPT)) {
            throw RequestRejectedException.badRequest(
                    RequestHeaders.ATTEMPT
                            + " applies to each request of a multiplexed batch, not to the batch");
        }
        Offload.readAndParse(
                exchange,
                MAX_BYTES,
                MultiplexedRequest::parseFrame,
                (requests, body) -> start(requests, timeoutNanos, body));
    }

    private void start(List<MultiplexedRequest> requests, long timeoutNanos, BodyReader body) {
        run.rejectMalformedHeaders();
        for (MultiplexedRequest request : requests) {
            try {
                add(request);
            } catch (RequestRejectedException e) {
                run.addFailure(null, request.operation(), e);
            }
        }
        ClusterView cluster = route.keyOperations().cluster();
        exchange.header(ReadResponseWriter.COORDINATOR, cluster.self().value())
                .header(ReadResponseWriter.EPOCH, cluster.ring().epoch().toString());
        run.start(
                timeoutNanos,
                new MultiplexedResponse(
                        exchange, route.renderedMaps(), run::resume, body::release));
    }

    private void add(MultiplexedRequest request) {
        Key key = request.key();
        ApiOperation operation = request.operation();
        RequestHeaders shared =
                run.authorizeAndGetOptions(key.bucket(), operation == ApiOperation.GET);
        request.rejectUnusedFields();
        RequestHeaders options =
                shared.withOverwrite(
                                HeaderValues.parseBoolean(
                                        RequestHeaders.OVERWRITE, request.field(COTERIE_OVERWRITE)))
                        .withAttempt(RequestHeaders.ATTEMPT, request.field(COTERIE_ATTEMPT));
        ContextTokens.ClientContext context =
                ContextTokens.decodeOptional(
                        key, request.field(COTERIE_CONTEXT), RequestHeaders.CONTEXT);
        if (operation == ApiOperation.GET) {
            run.addRead(key, context, options, MultiplexedBatch::unlessLarge);
            return;
        }
        if (operation == ApiOperation.DELETE) {
            run.addWrite(key, operation, KeyWrite.Store.DELETE, context, options);
            return;
        }
        ClusterView cluster = route.keyOperations().cluster();
        Expiry expiry =
                Expiry.parse(
                        Expiry.TTL,
                        request.field(COTERIE_TTL),
                        Expiry.EXPIRES,
                        request.field(COTERIE_EXPIRES));
        Content content = request.content().expiringAt(expiry.resolve(cluster, key.bucket()));
        BatchRoute.requireAllowedSize(content, route.maxValueBytes());
        run.addWrite(
                key,
                operation,
                new KeyWrite.Store(content),
                context,
                options.keepingExpiry(expiry.keeps(cluster)));
    }

    private static KeyResult unlessLarge(KeyResult result) {
        return Math.max(result.bytes(), result.valueBytes()) > MAX_VALUE_BYTES
                ? new KeyResult(SEND_ALONE, result.key(), null, null, null)
                : result;
    }
}
