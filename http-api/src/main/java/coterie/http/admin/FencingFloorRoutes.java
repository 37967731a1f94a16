package coterie.http.admin;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.features.strong.lock.FencingFloor;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Handles {@code /v1/cluster/fencing-floor}: the number that all new fencing tokens exceed. */
public record FencingFloorRoutes(ClusterView cluster, MetadataProposer proposer) {

    private static final int MAX_BODY_BYTES = 256;

    public void get(HttpExchange exchange) {
        respond(exchange, cluster.metadata());
    }

    public void raise(HttpExchange exchange) {
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                bytes -> {
                    Command raise =
                            new Command.RaiseFencingFloor(parseFloor(Json.parseObject(bytes)));
                    proposer.propose(
                            exchange,
                            raise,
                            HeaderValues.timeoutNanos(exchange.headers()),
                            "the fencing floor",
                            state -> respond(exchange, state));
                });
    }

    private static long parseFloor(JsonNode body) {
        JsonNode floor = body.path("floor");
        if (body.size() != 1
                || !(floor.isInt() || floor.isLong())
                || floor.asLong() < 0
                || floor.asLong() > FencingFloor.MAX) {
            throw RequestRejectedException.badRequest(
                    "the body is %s, but must have only 'floor', an integer from 0 to %s"
                            .formatted(body, FencingFloor.MAX));
        }
        return floor.asLong();
    }

    private static void respond(HttpExchange exchange, ClusterMetadata state) {
        exchange.sendJson(200, Map.of("floor", state.strong().fencingFloor()));
    }
}
