package coterie.cluster.api;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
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
     * Too few replicas responded, the quorum became impossible, or a read's result did not cover
     * the requested context.
     *
     * @param required the number of replies needed
     * @param received the number of replies received
     * @param replicas the result at each replica
     * @param outcome for a write, whether it may have been applied; {@link Outcome#NOTHING_DONE}
     *     for a read
     */
    record QuorumNotMet(int required, int received, List<ReplicaReport> replicas, Outcome outcome)
            implements Failure {

        /** Returns a copy for a request in which an earlier step may have stored the write. */
        public QuorumNotMet withUnknownOutcome() {
            return new QuorumNotMet(required, received, replicas, Outcome.UNKNOWN);
        }

        /** Whether a read has failed because it met a lost key or range. */
        public boolean hasLostData() {
            return replicas.stream().anyMatch(report -> report.state() == ReplicaState.DATA_LOST);
        }

        /** The request would have had enough replicas if none had shed it. */
        @Override
        public boolean isOverload() {
            List<ReplicaState> states = replicas.stream().map(ReplicaReport::state).toList();
            int shed = Collections.frequency(states, ReplicaState.OVERLOADED);
            int willing =
                    shed
                            + Collections.frequency(states, ReplicaState.OK)
                            + Collections.frequency(states, ReplicaState.PENDING);
            return outcome == Outcome.NOTHING_DONE
                    && shed > 0
                    && willing >= Math.min(required, states.size())
                    && !mayHaveLostData();
        }

        /** Also true if a replica that has not been heard may still have the data. */
        public boolean mayHaveLostData() {
            return hasLostData()
                    || replicas.stream()
                            .anyMatch(report -> report.state() == ReplicaState.UNDECIDED);
        }

        /** Returns a copy that reports the node's ring lease as expired. */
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
        /** The write may become visible later, and is never rolled back. */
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
        /** The replica did not reply in time. */
        TIMEOUT,
        /** There is no connection, or the failure detector considers the replica dead. */
        UNREACHABLE,
        /** The replica may have lost writes, so it does not count for a strict read. */
        UNVERIFIED,
        OVERLOADED,
        FULL,
        NOT_READY,
        /** The replica's disk failed, or it could not process the request. */
        FAILED,
        /** The replica had not replied yet when other failures made the quorum impossible. */
        PENDING,
        /** The replica was the coordinator, and its ring lease expired before it could respond. */
        NO_LEASE,
        /** The replica has lost what a read asks for to corruption, and no other supplied it. */
        DATA_LOST,
        /** The same may be true, but not all replicas have been heard. */
        UNDECIDED;

        /** The name in the HTTP API, whose clients know only the released states. */
        public String apiName() {
            return (this == UNDECIDED ? UNVERIFIED : this)
                    .name()
                    .toLowerCase(Locale.ROOT)
                    .replace('_', '-');
        }
    }

    /**
     * N, R or W is out of range.
     *
     * @param n the requested N, or the bucket's default
     * @param required the requested R or W, or the bucket's default; null for a symbolic count such
     *     as {@code quorum}
     * @param members the number of members
     */
    record InvalidQuorum(int n, @Nullable Integer required, int members) implements Failure {}

    /** The node sheds load; nothing was done. */
    enum Overloaded implements Failure {
        OVERLOADED
    }

    /** Too few replicas have space on their disk and in LMDB's memory map; nothing was done. */
    enum StorageFull implements Failure {
        FULL
    }

    /**
     * The node cannot serve the request at the moment; nothing was done.
     *
     * @param reason a human-readable explanation
     */
    record NotReady(String reason) implements Failure {

        /** A request needs cluster time, and the node has none. */
        public static final NotReady NO_CLUSTER_TIME =
                new NotReady(
                        "expiry needs cluster time, which this node has not received yet: a"
                                + " majority of the members must be reachable, and their clocks must"
                                + " agree within 2s. After a step of its clock, the node needs a few seconds");
    }

    /**
     * The node's ring lease has expired, so its ring may be stale. Strict requests fail this way. A
     * write had no effect.
     *
     * @param node the node without a lease
     * @param unreachableVoters those that the node cannot reach; not sent to other nodes
     */
    record NoLease(NodeId node, List<NodeId> unreachableVoters) implements Failure {
        public NoLease(NodeId node) {
            this(node, List.of());
        }
    }

    /** The request names a node that is not a member of the cluster. */
    record UnknownMember(NodeId node) implements Failure {}

    /**
     * The request timed out because transactions kept a strong key locked. A write's outcome is
     * unknown.
     */
    record Contended(Key key) implements Failure {}

    /** Whether the request had no effect, and only because nodes have shed it. */
    default boolean isOverload() {
        return this instanceof Overloaded;
    }
}
