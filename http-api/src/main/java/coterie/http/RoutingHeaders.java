package coterie.http;

import coterie.cluster.membership.ClusterView;
import coterie.http.edge.ClusterHeader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Router;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.ClusterId;

/** The headers for clients that choose their nodes themselves. */
record RoutingHeaders(ClusterView cluster, ClusterId bootstrapId) {

    /**
     * Rejects a request that names another cluster, whose member may have had this node's address.
     * The status makes the client try another node.
     */
    Router.Endpoint inSameCluster(Router.Endpoint endpoint) {
        return (exchange, target) -> {
            String expected = HeaderValues.singleValue(exchange.headers(), ClusterHeader.NAME);
            if (expected != null && !isOwnId(expected)) {
                throw new RequestRejectedException(
                        Problem.notReady(
                                ClusterHeader.NAME
                                        + " is '"
                                        + expected
                                        + "', but this node is in another cluster"));
            }
            endpoint.serve(exchange, target);
        };
    }

    private boolean isOwnId(String text) {
        ClusterId id = cluster.metadata().id();
        return text.equals(bootstrapId.value()) || (id != null && text.equals(id.value()));
    }

    void describeNode(HttpExchange exchange) {
        exchange.header("Coterie-Region", cluster.metadata().membership().regionOf(cluster.self()))
                .header("Coterie-Health", Json.enumLabel(cluster.healthOf(cluster.self())));
    }
}
