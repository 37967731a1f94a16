package coterie.cluster.shard;

import coterie.cluster.environment.NodePort;
import coterie.cluster.environment.RollbackWitnesses;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PositionReport;
import coterie.ring.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reports the node's storage position (its number of durable commits) to a peer before a shard
 * acknowledges anything, so that a later rollback of its data directory can be detected. A member
 * gets at most one report for each commit.
 */
final class StoragePositionReporter {

    private final NodePort node;
    private final ShardDependencies dependencies;
    private final Map<NodeId, Long> lastReportedByMember = new TreeMap<>();
    private final ReplicaPlacement placement;
    private long lastReportedToPreferred;

    StoragePositionReporter(
            NodePort node, ShardDependencies dependencies, ReplicaPlacement placement) {
        this.node = node;
        this.dependencies = dependencies;
        this.placement = placement;
    }

    /**
     * Returns the reply to send. The acknowledgement of a write carries a due report, so that
     * smaller commits cause no more messages. Any other reply follows the report in the same
     * packet.
     */
    PeerReply beforeReplyTo(NodeId member, PeerReply reply) {
        PeerReply toSend = reply;
        if (reply instanceof PeerReply.Stored) {
            PositionReport report = takeDueReport(member);
            toSend =
                    report == null
                            ? reply
                            : new PeerReply.Stored(reply.id(), reply.epoch(), report);
        } else {
            reportTo(member);
        }
        if (!isPreferredWitness(member)) {
            reportToPreferredWitness();
        }
        return toSend;
    }

    /**
     * Reports to any reachable member, because a coordinator's local write counts towards the
     * quorum without a reply to a peer.
     */
    void beforeResponseToClient() {
        reportToPreferredWitness();
    }

    private void reportTo(NodeId member) {
        PositionReport report = takeDueReport(member);
        if (report != null) {
            dependencies.environment().send(member, report);
        }
    }

    private @Nullable PositionReport takeDueReport(NodeId member) {
        long position = dependencies.engine().lastCommitNumber();
        if (position > lastReportedByMember.getOrDefault(member, 0L)) {
            RollbackWitnesses witnesses = node.rollbackWitnesses();
            if (Collections.binarySearch(witnesses.connectedWitnesses(), member) >= 0) {
                lastReportedByMember.put(member, position);
                if (isPreferredWitness(member)) {
                    lastReportedToPreferred = position;
                }
                return witnesses.positionReport();
            }
        }
        return null;
    }

    /**
     * Whether the member is in this region and has a working disk. A node that restarts in an
     * isolated region can ask only the members there, and a witness without a working disk loses
     * the position when it restarts itself.
     */
    private boolean isPreferredWitness(NodeId member) {
        return !placement.isInOtherRegion(member) && !node.routingHealthOf(member).isDiskUnusable();
    }

    /** Reports to the first reachable preferred witness, or to another member if there is none. */
    private void reportToPreferredWitness() {
        if (dependencies.engine().lastCommitNumber() > lastReportedToPreferred) {
            List<NodeId> members = node.rollbackWitnesses().connectedWitnesses();
            NodeId fallback = null;
            // Each node starts its search at the member after itself. Otherwise the first member
            // would receive the reports of all nodes.
            int first = -Collections.binarySearch(members, node.self()) - 1;
            for (int i = 0; i < members.size(); i++) {
                NodeId member = members.get(Math.floorMod(first + i, members.size()));
                if (node.isReachable(member) && isPreferredWitness(member)) {
                    reportTo(member);
                    return;
                }
                fallback = fallback == null && node.isReachable(member) ? member : fallback;
            }
            if (fallback != null) {
                reportTo(fallback);
            }
        }
    }
}
