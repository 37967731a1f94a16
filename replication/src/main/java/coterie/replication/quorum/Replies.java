package coterie.replication.quorum;

import coterie.replication.transport.message.PeerReply;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.SharedRecord;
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
final class Replies {
    /** Smaller values are sent as cheaply as they are digested twice. */
    static final int DIGESTED_BYTES = 8 << 10;

    private final Map<Target, CausalContext> contexts = new LinkedHashMap<>();
    private Siblings merged = Siblings.NONE;
    private int copies;
    private @Nullable SharedRecord first;

    /**
     * Takes a reply.
     *
     * @param from who replies, and in whose place it was asked
     * @throws coterie.storage.version.DivergedException if it contradicts another one; it is not
     *     taken then
     */
    void add(Target from, PeerReply.ReadReply reply) {
        SharedRecord record = reply.isKnown() ? Objects.requireNonNull(first) : reply.record();
        merged = first == null ? record.siblings() : merged.merge(record.siblings());
        first = first == null ? record : first;
        copies = Math.max(copies, record.copies());
        contexts.put(from, record.siblings().context());
    }

    /**
     * The digest of the first reply, which no later one need repeat; null where there is none, or a
     * small one.
     */
    @Nullable VersionDigest known(Key key) {
        return first == null || first.siblings().sizeBytes() < DIGESTED_BYTES
                ? null
                : first.digest(key);
    }

    boolean isEmpty() {
        return first == null;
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
    int copies() {
        return copies;
    }

    /** The primaries that hold all of the siblings, or have superseded them. */
    List<NodeId> holdersOf(Siblings siblings) {
        return primaries(siblings, true);
    }

    /** The primaries that lack something of the siblings: those to repair. */
    List<NodeId> behind(Siblings siblings) {
        return primaries(siblings, false);
    }

    private List<NodeId> primaries(Siblings siblings, boolean covering) {
        List<NodeId> nodes = new ArrayList<>(contexts.size());
        contexts.forEach((from, context) -> {
            if (from.isPrimary() && context.covers(siblings.context()) == covering) {
                nodes.add(from.node());
            }
        });
        return nodes;
    }

    /** The primary has since stored all of the siblings. */
    void repaired(NodeId primary, Siblings siblings) {
        contexts.computeIfPresent(
                Target.primary(primary), (_, context) -> context.join(siblings.context()));
    }
}
