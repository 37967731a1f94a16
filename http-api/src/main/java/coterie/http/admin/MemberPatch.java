package coterie.http.admin;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.http.edge.RequestRejectedException;
import coterie.replication.membership.metadata.Command;
import coterie.ring.Member;
import coterie.ring.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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
        for (Map.Entry<String, JsonNode> field : document.properties()) {
            if (!FIELDS.contains(field.getKey())) {
                throw RequestRejectedException.badRequest(
                        "the body has '" + field.getKey() + "', but may have only " + FIELDS);
            }
        }
        JsonNode weight = document.get("weight");
        JsonNode zone = document.get("zone");
        if (weight == null && zone == null) {
            throw RequestRejectedException.badRequest("the body has none of " + FIELDS);
        }
        return new MemberPatch(
                weight == null ? null : parseWeight(weight), zone == null ? null : parseZone(zone));
    }

    private static int parseWeight(JsonNode value) {
        if (!value.isInt() || value.intValue() < 0 || value.intValue() > Member.MAX_WEIGHT) {
            throw RequestRejectedException.badRequest(
                    "weight is "
                            + value
                            + ", but must be a whole number from 0 to "
                            + Member.MAX_WEIGHT);
        }
        return value.intValue();
    }

    private static String parseZone(JsonNode value) {
        String zone = value.isTextual() ? value.textValue() : "";
        if (zone.isBlank()
                || zone.length() > Member.MAX_ZONE_LENGTH
                || zone.chars().anyMatch(Character::isISOControl)
                || !StandardCharsets.UTF_8.newEncoder().canEncode(zone)) {
            throw RequestRejectedException.badRequest(
                    "zone is "
                            + value
                            + ", but must be a string of 1 to "
                            + Member.MAX_ZONE_LENGTH
                            + " characters without control characters");
        }
        return zone.strip();
    }

    /**
     * Returns the command that applies this patch to the member. A null attribute keeps the value
     * that it has when the command is applied.
     */
    public Command.SetMember of(NodeId memberId) {
        return new Command.SetMember(memberId, weight, zone);
    }
}
