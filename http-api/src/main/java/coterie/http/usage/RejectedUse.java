package coterie.http.usage;

import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.RequestRejectedException;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;

/** Describes a request that got {@code 429} before its route could name its {@link Use}. */
public final class RejectedUse {
    private RejectedUse() {}

    /**
     * Describes a request that was rejected before its route ran.
     *
     * @param isAuthorized false keeps the path out of the result, so that a caller without access
     *     cannot create rows
     */
    public static Use of(ApiOperation operation, HttpServerRequest request, boolean isAuthorized) {
        boolean isRead =
                request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
        Kind kind = isRead ? Kind.READ : Kind.WRITE;
        return switch (operation) {
            // The other requests for a key have no body, so nothing rejects them in between.
            case PUT, UPDATE, STRONG_PUT, RESTORE ->
                    isAuthorized ? writeTo(request.path()) : withoutBucket(kind);
            case LOCK, LOCK_GET -> Use.of(Space.LOCK, "", Kind.WAIT);
            case DYNAMODB_READ -> Use.of(Space.TABLE, "", Kind.READ);
            case DYNAMODB_WRITE -> Use.of(Space.TABLE, "", Kind.WRITE);
            case LIST, PREFIX_DELETE -> withoutBucket(Kind.SCAN);
            case CHANGES, WATCH -> withoutBucket(Kind.WAIT);
            case SNAPSHOT -> withoutBucket(Kind.READ);
            default -> withoutBucket(kind);
        };
    }

    public static Use withoutBucket(Kind kind) {
        return Use.of(Space.OTHER, "", kind);
    }

    private static Use writeTo(String path) {
        Space space = path.startsWith("/v1/strong") ? Space.STRONG : Space.ORDINARY;
        try {
            return Use.of(space, KeyPath.key(path), Kind.WRITE, 0);
        } catch (RequestRejectedException _) {
            return withoutBucket(Kind.WRITE);
        }
    }
}
