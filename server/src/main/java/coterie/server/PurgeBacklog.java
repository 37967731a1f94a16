package coterie.server;

import coterie.cluster.status.ReclaimKind;
import coterie.node.Node;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Explains in {@code status} why a node's tombstones are not being purged.
 *
 * @param tombstones all that the node stores of ordinary keys, or about as many of strong keys as
 *     await a sweep; either includes those that are not due
 */
record PurgeBacklog(
        NodeId node,
        boolean isOfStrongKeys,
        long tombstones,
        Duration overdue,
        List<String> unreachable,
        boolean isRingChanging,
        boolean isRepairEnabled) {

    /** The notes on ordinary and on strong keys. */
    static Stream<String> notes(Node node, List<StorageEngine> engines) {
        long ordinary =
                engines.stream().mapToLong(engine -> engine.statistics().tombstones()).sum();
        return Stream.of(
                        of(node, ReclaimKind.TOMBSTONES, ordinary),
                        of(node, ReclaimKind.STRONG_TOMBSTONES, node.waitingStrongTombstones()))
                .flatMap(backlog -> backlog.note().stream());
    }

    private static PurgeBacklog of(Node node, ReclaimKind kind, long tombstones) {
        return new PurgeBacklog(
                node.self(),
                kind == ReclaimKind.STRONG_TOMBSTONES,
                tombstones,
                Duration.ofMillis(node.overdueMillis(kind)),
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
                        "%s stores %,d tombstones%s, and their purge is %dh overdue. %s"
                                + " See docs/operating.md#tombstones.",
                        node,
                        tombstones,
                        isOfStrongKeys ? " of strong keys" : "",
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
