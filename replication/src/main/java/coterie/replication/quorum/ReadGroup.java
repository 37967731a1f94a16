package coterie.replication.quorum;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.NodeId;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads that share the {@link ReadOperation} of the first one, with its round, its timers and its
 * message to each replica.
 *
 * <p>The group has no rules for quorums, merges or repairs. Another key stays in it only while
 * every replica returns the same verified record, so that there is nothing to decide. Otherwise the
 * key <em>leaves</em>, and an operation of its own continues with the replies so far. All keys
 * leave as soon as the round depends on anything that is particular to the first key.
 */
final class ReadGroup {

    private static final class Member {
        final GetRequest request;
        final Consumer<ReadOutcome> listener;
        @Nullable ReplicatedRecord record;
        boolean hasLeft;

        Member(GetRequest request, Consumer<ReadOutcome> listener) {
            this.request = request;
            this.listener = listener;
        }
    }

    private final Coordinator coordinator;
    private final ShardContext shard;
    private final Member first;
    private final GroupCriteria criteria;
    private final ReadPurpose purpose;
    private final List<Member> others = new ArrayList<>(0);
    private final Map<NodeId, List<Member>> askedOf = new HashMap<>();
    private final List<NodeId> repliers = new ArrayList<>(2);
    private long timeoutNanos;
    private long startNanos;

    private ReadGroup(
            Coordinator coordinator, Member first, GroupCriteria criteria, ReadPurpose purpose) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.first = first;
        this.criteria = criteria;
        this.purpose = purpose;
        this.timeoutNanos = first.request.timeoutNanos();
    }

    /**
     * Adds an admitted read to one of the groups, or to a new one. Returns false if it needs a
     * round of its own.
     */
    static boolean tryAdd(
            List<ReadGroup> groups,
            Coordinator coordinator,
            GetRequest request,
            QuorumSpec quorum,
            ReadPurpose purpose,
            Consumer<ReadOutcome> listener) {
        ShardContext shard = coordinator.shard();
        if (request.trace() != null
                || dependsOnOrder(quorum)
                || shard.recordMemory().expectedBytes(request.key()) > 0
                || shard.placement().writeLists(request.key(), quorum).size() > 1
                || !shard.placement()
                        .membersBehind(request.key(), quorum.maxReplicaCount())
                        .isEmpty()) {
            return false;
        }
        Member member = new Member(request, listener);
        List<NodeId> primaries = shard.placement().readList(request.key(), quorum).primaries();
        GroupCriteria criteria =
                new GroupCriteria(shard, request.key(), primaries, quorum, request.timeoutNanos());
        for (int i = groups.size() - 1; i >= 0; i--) {
            ReadGroup group = groups.get(i);
            if (group.purpose == purpose && group.accepts(request, criteria)) {
                group.others.add(member);
                group.timeoutNanos = Math.min(group.timeoutNanos, request.timeoutNanos());
                return true;
            }
        }
        return groups.add(new ReadGroup(coordinator, member, criteria, purpose));
    }

    /** The keys of a group have the same primaries, but each has them in its own order. */
    private static boolean dependsOnOrder(QuorumSpec quorum) {
        for (ExtraQuorum extra : quorum.extras()) {
            if (extra.n() != quorum.n()) {
                return true;
            }
        }
        return false;
    }

    private boolean accepts(GetRequest request, GroupCriteria own) {
        return others.size() < ReplicaRead.MAX_OTHERS
                && criteria.matches(own)
                && Objects.equals(request.n(), first.request.n())
                && request.kind() == first.request.kind();
    }

    void start() {
        startNanos = shard.environment().nanos();
        newOperation(first, timeoutNanos).sharedWith(others.isEmpty() ? null : this).start();
    }

    private ReadOperation newOperation(Member member, long remainingNanos) {
        return new ReadOperation(
                shard,
                coordinator.replica(),
                member.request.withTimeout(remainingNanos),
                criteria.quorum(),
                purpose,
                member.listener);
    }

    /** Returns the other keys for the request to this node. */
    List<ReplicaRead.OtherKey> ask(NodeId node) {
        askedOf.put(node, List.copyOf(others));
        List<ReplicaRead.OtherKey> keys = new ArrayList<>(others.size());
        for (Member member : others) {
            VersionDigest digest = ReadReplies.digestIfLarge(member.request.key(), member.record);
            keys.add(new ReplicaRead.OtherKey(member.request.key(), digest));
        }
        return keys;
    }

    void onReply(NodeId from, ReadReply reply) {
        ReadReply.Others answered = reply.others();
        if (answered == null || !reply.isConclusive()) {
            disband();
            return;
        }
        shard.peers().recordShards(from, answered.shards());
        List<Member> asked = Objects.requireNonNull(askedOf.get(from));
        for (int i = 0; i < asked.size(); i++) {
            Member member = asked.get(i);
            ReadReply own = i < answered.replies().size() ? answered.replies().get(i) : null;
            if (own == null || !own.isConclusive()) {
                leave(member, Map.of());
            } else if (!agrees(member, own)) {
                leave(member, repliesFor(member, from, own));
            }
        }
        repliers.add(from);
        others.removeIf(member -> member.hasLeft);
    }

    private static boolean agrees(Member member, ReadReply reply) {
        if (member.record == null && !reply.matchesDigest()) {
            member.record = reply.record();
            return true;
        }
        return member.record != null
                && (reply.matchesDigest() || reply.record().equals(member.record));
    }

    /** The replies for a key, in the order of their arrival. All before the latest were equal. */
    private Map<NodeId, ReadReply> repliesFor(Member member, NodeId from, ReadReply latest) {
        Map<NodeId, ReadReply> replies = new LinkedHashMap<>();
        for (NodeId node : repliers) {
            replies.put(
                    node,
                    new ReadReply(
                            latest.id(),
                            latest.epoch(),
                            Objects.requireNonNull(member.record),
                            true));
        }
        replies.put(from, latest);
        return replies;
    }

    /** Gives each remaining key the round's outcome for its siblings. */
    void respond(Function<Siblings, ReadOutcome> outcome) {
        // The writes that have waited for these reads start now.
        coordinator.writeTogether(() -> {
            for (Member member : others) {
                member.hasLeft = true;
                member.listener.accept(
                        outcome.apply(
                                member.record == null ? Siblings.NONE : member.record.siblings()));
            }
        });
        others.clear();
    }

    void disband() {
        others.forEach(member -> leave(member, Map.of()));
        others.clear();
    }

    private void leave(Member member, Map<NodeId, ReadReply> replies) {
        if (!member.hasLeft) {
            member.hasLeft = true;
            long elapsedNanos = shard.environment().nanos() - startNanos;
            newOperation(member, Math.max(0, member.request.timeoutNanos() - elapsedNanos))
                    .start(replies);
        }
    }
}
