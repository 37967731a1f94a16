package coterie.replication.quorum;

import coterie.replication.replica.ReadReply;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The replicas' replies to one read, and their merge. */
public final class ReadReplies {
    /** Sending a smaller record costs no more than computing its digest on both nodes. */
    public static final int MIN_RECORD_BYTES_FOR_DIGEST = 512;

    private record PrimaryContext(NodeId node, CausalContext context) {}

    private final List<PrimaryContext> contexts = new ArrayList<>(3);
    private final List<NodeId> emptyFallbacks = new ArrayList<>(0);
    private final List<NodeId> primariesWithLoss = new ArrayList<>(0);
    private final List<NodeId> undecidedPrimaries = new ArrayList<>(0);

    private Siblings merged = Siblings.NONE;
    private int replicaCount;
    private @Nullable ReplicatedRecord firstRecord;

    /**
     * Merges a reply.
     *
     * @throws coterie.storage.version.DivergedException if the reply contradicts an earlier one, in
     *     which case it is not added
     */
    void add(Target from, ReadReply reply) {
        ReplicatedRecord record =
                reply.matchesDigest() ? Objects.requireNonNull(firstRecord) : reply.record();
        // A LOST record is kept out of the merge, so that read repair does not copy it. The read
        // only reports the loss, and leaves it to anti-entropy repair to spread the record.
        if (reply.isLost()) {
            record = new ReplicatedRecord(Siblings.NONE, 0);
        }
        merged = firstRecord == null ? record.siblings() : merged.merge(record.siblings());
        firstRecord = firstRecord == null ? record : firstRecord;
        replicaCount = Math.max(replicaCount, record.replicaCount());
        if (from.isPrimary()) {
            contexts.add(new PrimaryContext(from.node(), record.siblings().context()));
        }
        if (from.isPrimary() && reply.isLost()) {
            primariesWithLoss.add(from.node());
        } else if (from.isPrimary() && reply.isUndecided()) {
            undecidedPrimaries.add(from.node());
        } else if (!from.isPrimary() && record.siblings().context().isEmpty()) {
            emptyFallbacks.add(from.node());
        }
    }

    List<NodeId> emptyFallbacks() {
        return emptyFallbacks;
    }

    List<NodeId> undecidedPrimaries() {
        return undecidedPrimaries;
    }

    List<NodeId> primariesWithLoss() {
        return primariesWithLoss;
    }

    /**
     * Returns the digest of the first reply's record, so that replicas with the same record need
     * not send it. Returns null if there is no reply yet, or the record is small.
     */
    @Nullable VersionDigest knownDigest(Key key) {
        return digestIfLarge(key, firstRecord);
    }

    public static @Nullable VersionDigest digestIfLarge(
            Key key, @Nullable ReplicatedRecord record) {
        return record == null || record.siblings().sizeBytes() < MIN_RECORD_BYTES_FOR_DIGEST
                ? null
                : record.digest(key);
    }

    boolean isEmpty() {
        return firstRecord == null;
    }

    boolean hasReplied(NodeId primary) {
        return contexts.stream().anyMatch(reply -> reply.node().equals(primary));
    }

    Siblings merged() {
        return merged;
    }

    /** The largest N in any reply, or 0 if no replica holds a record. */
    int replicaCount() {
        return replicaCount;
    }

    /** Returns the primaries whose replies contain or supersede all the siblings. */
    List<NodeId> upToDatePrimaries(Siblings siblings) {
        return primaries(siblings, true);
    }

    /**
     * Returns the primaries whose replies do not cover the siblings, and which therefore need
     * repair.
     */
    List<NodeId> stalePrimaries(Siblings siblings) {
        return primaries(siblings, false);
    }

    private List<NodeId> primaries(Siblings siblings, boolean upToDate) {
        List<NodeId> nodes = new ArrayList<>(0);
        for (int i = 0; i < contexts.size(); i++) {
            if (contexts.get(i).context().covers(siblings.context()) == upToDate) {
                nodes.add(contexts.get(i).node());
            }
        }
        return nodes;
    }

    /** Records that the primary has stored the siblings since it replied. */
    void markRepaired(NodeId primary, Siblings siblings) {
        contexts.replaceAll(reply ->
                reply.node().equals(primary)
                        ? new PrimaryContext(primary, reply.context().join(siblings.context()))
                        : reply);
    }
}
