package coterie.replication.quorum;

import coterie.replication.transport.message.PeerReply;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.ReplicatedRecord;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The replicas' replies to one read, and their merge. */
final class ReadReplies {
    /** Smaller values are sent as cheaply as they are digested twice. */
    static final int MIN_RECORD_BYTES_FOR_DIGEST = 8 << 10;

    private final Map<Target, CausalContext> contexts = new LinkedHashMap<>();
    private Siblings merged = Siblings.NONE;
    private int replicaCount;
    private @Nullable ReplicatedRecord firstRecord;

    /**
     * Takes a reply.
     *
     * @param from who replies, and in whose place it was asked
     * @throws coterie.storage.version.DivergedException if it contradicts another one; it is not
     *     taken then
     */
    void add(Target from, PeerReply.ReadReply reply) {
        ReplicatedRecord record =
                reply.matchesDigest() ? Objects.requireNonNull(firstRecord) : reply.record();
        merged = firstRecord == null ? record.siblings() : merged.merge(record.siblings());
        firstRecord = firstRecord == null ? record : firstRecord;
        replicaCount = Math.max(replicaCount, record.replicaCount());
        contexts.put(from, record.siblings().context());
    }

    /**
     * The digest of the first reply, which no later one need repeat; null where there is none, or a
     * small one.
     */
    @Nullable VersionDigest knownDigest(Key key) {
        return firstRecord == null
                        || firstRecord.siblings().sizeBytes() < MIN_RECORD_BYTES_FOR_DIGEST
                ? null
                : firstRecord.digest(key);
    }

    boolean isEmpty() {
        return firstRecord == null;
    }

    /** Whether the primary has replied. */
    boolean hasReplied(NodeId primary) {
        return contexts.containsKey(Target.primary(primary));
    }

    /** All that they say together. */
    Siblings merged() {
        return merged;
    }

    /** The largest N that any of them knows of, 0 if none holds a record. */
    int replicaCount() {
        return replicaCount;
    }

    /** The primaries that hold all of the siblings, or have superseded them. */
    List<NodeId> upToDatePrimaries(Siblings siblings) {
        return primaries(siblings, true);
    }

    /** The primaries that lack something of the siblings: those to repair. */
    List<NodeId> stalePrimaries(Siblings siblings) {
        return primaries(siblings, false);
    }

    private List<NodeId> primaries(Siblings siblings, boolean upToDate) {
        List<NodeId> nodes = new ArrayList<>(contexts.size());
        contexts.forEach((from, context) -> {
            if (from.isPrimary() && context.covers(siblings.context()) == upToDate) {
                nodes.add(from.node());
            }
        });
        return nodes;
    }

    /** The primary has since stored all of the siblings. */
    void markRepaired(NodeId primary, Siblings siblings) {
        contexts.computeIfPresent(
                Target.primary(primary), (_, context) -> context.join(siblings.context()));
    }
}
