package coterie.replication.api;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The failures that any client request can end with. */
public sealed interface Failure
        extends ReadOutcome,
                WriteOutcome,
                ListOutcome,
                RangeOutcome,
                StrongOutcome,
                TransactionOutcome,
                SnapshotOutcome,
                FeedOutcome {

    /**
     * Too few replicas responded, the quorum became impossible, or a read did not reach its
     * context.
     *
     * @param required how many had to respond
     * @param received how many did
     * @param replicas the result at each replica
     * @param outcome for a write, whether it may have been applied; {@link Outcome#NOTHING_DONE}
     *     for a read
     */
    record QuorumNotMet(int required, int received, List<ReplicaReport> replicas, Outcome outcome)
            implements Failure {

        /** The same, where an earlier step may have left something behind. */
        public QuorumNotMet withUnknownOutcome() {
            return new QuorumNotMet(required, received, replicas, Outcome.UNKNOWN);
        }

        /** The same, where it was the node's own lease that was missing in the end. */
        public QuorumNotMet withExpiredLease(NodeId node) {
            List<ReplicaReport> reports = new ArrayList<>(replicas);
            reports.removeIf(report -> report.replica().node().equals(node));
            reports.add(new ReplicaReport(Target.primary(node), ReplicaState.NO_LEASE));
            return new QuorumNotMet(required, received, List.copyOf(reports), outcome);
        }
    }

    /** The possible effect of a failed request. The ordinals go over the wire: append only. */
    enum Outcome {
        NOTHING_DONE,
        /** The write may surface later, and is never undone. */
        UNKNOWN
    }

    /**
     * The result of a request at one replica.
     *
     * @param replica a primary, or the fallback that replaced it
     */
    record ReplicaReport(Target replica, ReplicaState state) {}

    /** A replica's state when the request ended. The ordinals go over the wire: append only. */
    enum ReplicaState {
        OK,
        /** It was asked and has not answered in time. */
        TIMEOUT,
        /** No connection, or the failure detector holds it for dead. */
        UNREACHABLE,
        /** It does not know all that it was once told, and may not count for a strict read. */
        UNVERIFIED,
        OVERLOADED,
        FULL,
        NOT_READY,
        /** Its disk failed, or it could not make sense of the request. */
        FAILED,
        /** It had not answered yet when the quorum had become impossible without it. */
        PENDING,
        /** It coordinated, and its lease on the ring ran out before it could answer. */
        NO_LEASE
    }

    /**
     * N, R or W is out of range.
     *
     * @param n the N asked for, or the bucket's
     * @param required the R or W asked for or the bucket's, null where it is a word
     * @param members how many members there are
     */
    record InvalidQuorum(int n, @Nullable Integer required, int members) implements Failure {}

    /** The node sheds load; nothing was done. */
    enum Overloaded implements Failure {
        OVERLOADED
    }

    /** Disk or map of the coordinating replica is full; nothing was done. */
    enum StorageFull implements Failure {
        FULL
    }

    /**
     * The node does not serve at this moment; nothing was done.
     *
     * @param reason for people
     */
    record NotReady(String reason) implements Failure {
        /** Version 0.2.0 would take the keys of a collection for corruption. */
        public static final NotReady NO_COLLECTIONS = untilUpgrade("a collection or a range read");

        /** A request needs cluster time, and the node has none. */
        public static final NotReady NO_CLUSTER_TIME =
                new NotReady(
                        "expiry needs cluster time, which this node has not received yet: a"
                                + " majority of the members must be reachable, and their clocks must"
                                + " agree within 2s. After a step of its clock, the node needs a few seconds");

        /** A feature needs a newer cluster version. */
        public static NotReady untilUpgrade(String feature) {
            return new NotReady(
                    feature
                            + " is available once the upgrade is final: every member must run"
                            + " this version without upgrade.hold");
        }
    }

    /**
     * The node's ring lease has expired, so its ring may be stale. Strict requests fail this way. A
     * write had no effect.
     *
     * @param node the node without a lease
     */
    record NoLease(NodeId node) implements Failure {}

    /** The member that was asked for by name is not one of the cluster. */
    record UnknownMember(NodeId node) implements Failure {}

    /**
     * The request timed out on a strong key that transactions held. A write's outcome is unknown.
     */
    record Contended(Key key) implements Failure {}
}
