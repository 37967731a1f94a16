package coterie.replication.quorum;

import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.storage.StoredRecord;
import coterie.storage.version.CausalContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects a key's causal context from all members, including their hints. Any other write that a
 * client has seen was deleted and its tombstone purged, so no response can include it.
 *
 * <p>Every member must respond and be verified, because any of them may have the only hint. The
 * primaries are queried after all others have responded. Hints and records move towards the
 * primaries, and are removed only once they are durable there, so nothing in transit is missed.
 */
final class ClusterContextRead extends Operation<@Nullable CausalContext> {

    private final Key key;
    private final Deque<List<NodeId>> rounds = new ArrayDeque<>(2);
    private final Set<NodeId> awaited = new TreeSet<>();
    private CausalContext known = CausalContext.EMPTY;

    /**
     * @param n how many primaries the key has for the one who asks
     * @param listener hears what is known, or null where not everybody could be heard
     */
    ClusterContextRead(
            ShardContext shard,
            Key key,
            int n,
            long timeoutNanos,
            Consumer<@Nullable CausalContext> listener) {
        super(
                shard,
                timeoutNanos,
                known -> {
                    shard.inProgress().surveys().remove(0);
                    listener.accept(known);
                });
        this.key = key;
        List<NodeId> primaries =
                shard.rings().writeLists(key, n).stream()
                        .map(PreferenceList::primaries)
                        .flatMap(List::stream)
                        .distinct()
                        .toList();
        rounds.add(
                shard.rings().agreed().membership().states().keySet().stream()
                        .filter(shard.rings().topology()::hasMember)
                        .filter(member -> !primaries.contains(member))
                        .toList());
        rounds.add(primaries);
    }

    static boolean hasRoom(ShardContext shard) {
        return !shard.inProgress().surveys().isFull();
    }

    void start() {
        shard().inProgress().surveys().add(0);
        armDeadline();
        proceed();
    }

    private void proceed() {
        while (awaited.isEmpty() && !rounds.isEmpty()) {
            List<NodeId> round = rounds.remove();
            awaited.addAll(round);
            for (NodeId node : round) {
                call(node, this::query, held -> answered(node, held), _ -> finish(null));
            }
        }
        if (awaited.isEmpty()) {
            finish(known);
        }
    }

    private PeerRequest.Read query(long id) {
        int all = StoredRecord.MAX_COPIES;
        return new PeerRequest.Read(id, shard().epoch(), key, all, all, true);
    }

    private void answered(NodeId from, PeerReply.ReadReply held) {
        if (held.verified()) {
            known = known.join(held.record().siblings().context());
            awaited.remove(from);
            proceed();
        } else {
            finish(null);
        }
    }

    /** What moves now may move past the request. */
    @Override
    protected void ringChanged() {
        finish(null);
    }

    @Override
    protected void expired() {
        finish(null);
    }
}
