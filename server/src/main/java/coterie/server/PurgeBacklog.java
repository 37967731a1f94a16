package coterie.server;

import coterie.replication.Node;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Explains in {@code status} why a node's tombstones are not being purged.
 *
 * @param tombstones all that the node stores, including those that are not due
 */
record PurgeBacklog(
        NodeId node,
        long tombstones,
        Duration overdue,
        List<String> unreachable,
        boolean isRingChanging,
        boolean isRepairEnabled) {

    static PurgeBacklog of(Node node, List<StorageEngine> engines) {
        return new PurgeBacklog(
                node.self(),
                engines.stream().mapToLong(engine -> engine.statistics().tombstones()).sum(),
                Duration.ofMillis(node.overdueTombstoneMillis()),
                node.topology().readRing().members().stream()
                        .map(Member::id)
                        .filter(member -> !node.isReachable(member))
                        .map(NodeId::value)
                        .toList(),
                node.topology().isChanging(),
                node.settings().repair().enabled());
    }

    /** Empty during the first hour, which covers a restart and a round of repair. */
    Optional<String> note() {
        if (overdue.toHours() == 0) {
            return Optional.empty();
        }
        return Optional.of(
                String.format(
                        Locale.ROOT,
                        "%s stores %,d tombstones, and their purge is %dh overdue. %s"
                                + " See docs/operating.md#tombstones.",
                        node,
                        tombstones,
                        overdue.toHours(),
                        cause()));
    }

    private String cause() {
        if (!unreachable.isEmpty()) {
            return "It waits for " + String.join(", ", unreachable) + " to return or be removed.";
        }
        if (isRingChanging) {
            return "It waits for the ring change to end.";
        }
        return isRepairEnabled
                ? "It waits for repair, for hints, or for a member that has recently returned."
                : "It needs repair, but anti-entropy.enabled is false.";
    }
}
