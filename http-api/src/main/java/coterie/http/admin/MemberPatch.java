package coterie.http.admin;

import coterie.cluster.metadata.Command;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Member;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A request to change a member's weight or zone.
 *
 * @param weight the new weight, or null to keep it
 * @param zone the new zone, or null to keep it
 */
public record MemberPatch(@Nullable Integer weight, @Nullable String zone) {

    private static final List<String> FIELDS = List.of("weight", "zone");

    /**
     * Parses a request body.
     *
     * @throws RequestRejectedException if the body is invalid
     */
    public static MemberPatch of(JsonNode document) {
        Json.requireOnlyFields(document, FIELDS);
        JsonNode weight = document.get("weight");
        JsonNode zone = document.get("zone");
        if (weight == null && zone == null) {
            throw RequestRejectedException.badRequest("the body has none of " + FIELDS);
        }
        return new MemberPatch(
                weight == null ? null : parseWeight(weight),
                zone == null
                        ? null
                        : Json.printableText(document, "zone", Member.MAX_ZONE_LENGTH).strip());
    }

    private static int parseWeight(JsonNode value) {
        if (!value.isInt() || value.intValue() < 0 || value.intValue() > Member.MAX_WEIGHT) {
            throw Json.invalidField(
                    "weight", value, "a whole number from 0 to " + Member.MAX_WEIGHT);
        }
        return value.intValue();
    }

    /**
     * Returns the command that applies this patch to the member. A null attribute keeps the value
     * that it has when the command is applied.
     */
    public Command.SetMember of(NodeId memberId) {
        return new Command.SetMember(memberId, weight, zone);
    }
}
