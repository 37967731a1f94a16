package coterie.replication.shard;

import coterie.ring.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reports the node's storage position (its number of durable commits) to a peer before a shard
 * acknowledges anything, so that a later rollback of its data directory can be detected. A member
 * gets at most one report for each commit.
 */
final class StoragePositionReporter {

    private final NodePort node;
    private final ShardDependencies dependencies;
    private final Map<NodeId, Long> lastReportedByMember = new TreeMap<>();
    private long lastReported;

    StoragePositionReporter(NodePort node, ShardDependencies dependencies) {
        this.node = node;
        this.dependencies = dependencies;
    }

    /** Sends a report if one is due. The reply that follows shares a packet with it. */
    void beforeReplyTo(NodeId member) {
        long position = dependencies.engine().lastCommitNumber();
        if (position > lastReportedByMember.getOrDefault(member, 0L)) {
            RollbackWitnesses witnesses = node.rollbackWitnesses();
            if (witnesses != null
                    && Collections.binarySearch(witnesses.connectedWitnesses(), member) >= 0) {
                lastReportedByMember.put(member, position);
                lastReported = position;
                dependencies.environment().send(member, witnesses.positionReport());
            }
        }
    }

    /**
     * Reports to any reachable member, because a coordinator's local write counts towards the
     * quorum without a reply to a peer.
     */
    void beforeResponseToClient() {
        if (dependencies.engine().lastCommitNumber() > lastReported) {
            RollbackWitnesses witnesses = node.rollbackWitnesses();
            List<NodeId> members = witnesses == null ? List.of() : witnesses.connectedWitnesses();
            for (int i = 0; i < members.size(); i++) {
                if (node.isReachable(members.get(i))) {
                    beforeReplyTo(members.get(i));
                    return;
                }
            }
        }
    }
}
