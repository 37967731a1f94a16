package coterie.replication.shard;

import coterie.ring.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reports the node's storage position before a shard acknowledges anything, so that a later
 * rollback of its data directory can be detected. A member gets at most one report for each commit.
 */
final class PositionReports {

    private final NodePort node;
    private final ShardParts parts;
    private final Map<NodeId, Long> reported = new TreeMap<>();
    private long reportedToAny;

    PositionReports(NodePort node, ShardParts parts) {
        this.node = node;
        this.parts = parts;
    }

    /** A reply to the member follows, and shares its packet with the report. */
    void beforeReplyTo(NodeId member) {
        long position = parts.engine().position();
        if (position > reported.getOrDefault(member, 0L)) {
            Witnesses all = node.witnesses();
            if (all != null && Collections.binarySearch(all.witnesses(), member) >= 0) {
                reported.put(member, position);
                reportedToAny = position;
                parts.environment().send(member, all.position());
            }
        }
    }

    /** A coordinator's own write counts for the quorum, although it sends no reply to a member. */
    void beforeResponseToClient() {
        if (parts.engine().position() > reportedToAny) {
            Witnesses all = node.witnesses();
            List<NodeId> members = all == null ? List.of() : all.witnesses();
            for (int i = 0; i < members.size(); i++) {
                if (node.isReachable(members.get(i))) {
                    beforeReplyTo(members.get(i));
                    return;
                }
            }
        }
    }
}
