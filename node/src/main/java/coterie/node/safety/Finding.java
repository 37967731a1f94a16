package coterie.node.safety;

import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A reason for a verdict. The names of these records are the kinds of reasons in the API. */
public sealed interface Finding {

    default Verdict verdict() {
        return Verdict.DEGRADED;
    }

    /** The member that it concerns, or null if it concerns no single one. */
    default @Nullable NodeId member() {
        return null;
    }

    /** No member of the region responds. */
    record UnreachableRegion(String region) implements Finding {}

    /** Fewer than n members store data in the region. */
    record SmallRegion(String region, int n, int members) implements Finding {}

    /** Some keys have no healthy majority within the region. */
    record NoLocalMajority(String region) implements Finding {}

    /** Fewer than n members store data, or only one does. */
    record SmallCluster(int n, int members) implements Finding {
        @Override
        public Verdict verdict() {
            return members == 1 ? Verdict.AT_RISK : Verdict.DEGRADED;
        }
    }

    /** Some buckets are meant to have one copy. */
    record SingleCopy() implements Finding {
        @Override
        public Verdict verdict() {
            return Verdict.SAFE;
        }
    }

    /** Partitions have no healthy majority, because replicas are missing or unverified. */
    record NoMajority(int n, int partitions, List<NodeId> missing) implements Finding {
        @Override
        public Verdict verdict() {
            return Verdict.AT_RISK;
        }
    }

    /** Partitions have a majority in the old ring of a change, but not in the new one. */
    record StoppedByChange(int partitions, List<NodeId> missing) implements Finding {
        @Override
        public Verdict verdict() {
            return Verdict.AT_RISK;
        }
    }

    /** A member has reported a fault. */
    record Reported(NodeId member, MemberFault fault) implements Finding {
        @Override
        public Verdict verdict() {
            return fault.verdict();
        }
    }

    /** A member's report is late, and it has announced a disk fault. */
    record SickDisk(NodeId member, Health health) implements Finding {}

    /** A replica of this many partitions does not respond. */
    record Unreachable(NodeId member, long partitions) implements Finding {
        @Override
        public Verdict verdict() {
            return partitions > 0 ? Verdict.DEGRADED : Verdict.SAFE;
        }
    }

    /** A member is being removed or replaced as dead. It had a replica of this many partitions. */
    record Rebuilding(NodeId member, long partitions) implements Finding {}

    /** A member responds without a report. */
    record Unreported(NodeId member) implements Finding {
        @Override
        public Verdict verdict() {
            return Verdict.UNKNOWN;
        }
    }

    /**
     * A bucket's n or w is changing, and its replicas have been compared in only some partitions.
     */
    record Uncopied(String bucket, int donePartitions, int partitions) implements Finding {}

    /** A member awaits pending repairs. */
    record Unverified(NodeId member, long partitions) implements Finding {}

    /** Members may lack writes that no hint or pending repair records. */
    record Lagging(Lag.Kind kind, List<NodeId> members) implements Finding {}
}
