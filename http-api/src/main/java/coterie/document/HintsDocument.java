package coterie.document;

import coterie.node.status.NodeSnapshot;
import coterie.storage.HintBacklog;
import java.util.ArrayList;
import java.util.List;

/** {@code /v1/hints}: the writes that replicas may still lack. */
public record HintsDocument(List<Target> targets, List<Unverified> unverified) {

    public static HintsDocument of(NodeSnapshot node) {
        List<Target> targets = new ArrayList<>();
        for (HintBacklog hints : node.hints()) {
            long ageSeconds = node.ageMillis(hints.oldestCreatedAtMillis()) / 1_000;
            targets.add(
                    new Target(hints.target().value(), hints.hints(), hints.bytes(), ageSeconds));
        }
        List<Unverified> unverified = new ArrayList<>();
        node.unverified()
                .forEach((member, ids) ->
                        ids.forEach(id -> unverified.add(new Unverified(member, id))));
        return new HintsDocument(targets, unverified);
    }

    /** The hints that a node holds for another member. Also part of the reports between nodes. */
    public record Target(String target, long hints, long bytes, long oldestAgeSeconds) {}

    /** A partition in which a node may lack writes that no hint will deliver. */
    public record Unverified(String target, int partition) {}
}
