package coterie.replication.quorum;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.CallFailure;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.replication.replica.WriteRequest.ReplicateGroup;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes that share one round, one deadline and one message to each replica.
 *
 * <p>Each write is a {@link WriteOperation} with its own local commit. The group only replaces
 * their timers and messages while everything succeeds, and has no rules for failures, hints or ring
 * changes. A write <em>leaves</em> if its commit does anything but store a small record, and all
 * leave if a replica fails. They then continue alone, with the acknowledgements so far.
 */
final class WriteGroup extends Operation<Void> {

    private final GroupCriteria criteria;
    private final Round round;
    private final List<WriteOperation> members = new ArrayList<>();
    private final long storageTimeoutNanos;
    private int appliedCount;
    private int durableCount;
    private boolean isSent;
    private boolean hasPeerAcknowledged;
    private boolean hasResponded;

    private WriteGroup(WriteOperation first, GroupCriteria criteria) {
        super(criteria.shard(), criteria.timeoutNanos(), _ -> {});
        this.criteria = criteria;
        this.round = first.newRound();
        this.storageTimeoutNanos = first.storageTimeoutNanos();
    }

    /** Adds a write to one of the groups, or to a new one, and returns that group. */
    static WriteGroup add(List<WriteGroup> groups, WriteOperation write, GroupCriteria criteria) {
        WriteGroup group = null;
        for (int i = groups.size() - 1; i >= 0 && group == null; i--) {
            group = groups.get(i).accepts(criteria) ? groups.get(i) : null;
        }
        if (group == null) {
            group = new WriteGroup(write, criteria);
            groups.add(group);
        }
        group.members.add(write);
        return group;
    }

    private boolean accepts(GroupCriteria other) {
        return members.size() < ReplicateGroup.MAX_RECORDS && criteria.matches(other);
    }

    void start() {
        if (members.size() == 1) {
            disband(WriteOperation::resume);
            return;
        }
        shard().recordEvent(Event.WRITES_SHARED_ROUND);
        // A write that waits for the storage must not hold the others, and may need to be
        // withdrawn.
        schedule(
                storageTimeoutNanos > 0
                        ? storageTimeoutNanos
                        : PeerMonitor.fallbackDelayNanos(criteria.timeoutNanos()),
                () -> {
                    if (!isSent) {
                        disband(WriteOperation::resume);
                    }
                });
        armDeadline();
    }

    void onMemberApplied() {
        appliedCount++;
        advance();
    }

    void onMemberDurable() {
        durableCount++;
        advance();
    }

    /** Lets a member continue alone. Its commit is not durable. */
    void remove(WriteOperation member, boolean wasApplied) {
        members.remove(member);
        appliedCount -= wasApplied ? 1 : 0;
        member.leaveGroup(round);
        member.resume();
        advance();
    }

    private void advance() {
        if (members.isEmpty()) {
            end();
        }
        if (!hasEnded() && !isSent && appliedCount == members.size()) {
            send();
        }
        if (hasEnded() || !isSent) {
            return;
        }
        if (durableCount == members.size() && round.stateOf(shard().self()) != ReplicaState.OK) {
            round.setState(shard().self(), ReplicaState.OK);
        }
        if (!hasResponded && round.progress() == QuorumProgress.MET) {
            hasResponded = true;
            members.forEach(member -> member.respondAfterQuorum(round));
        }
        if (round.isComplete()) {
            end();
        } else if (hasResponded && !shard().activeOperations().tryAwaitLateReplies(this)) {
            onDeadline();
        }
    }

    private void send() {
        isSent = true;
        List<ReplicateGroup.KeyedRecord> records = new ArrayList<>(members.size());
        long bytes = 0;
        for (WriteOperation member : members) {
            records.add(member.appliedRecord());
            bytes += records.getLast().record().siblings().heapBytes();
        }
        reserveMemory(bytes);
        long sentNanos = shard().environment().nanos();
        for (NodeId peer : round.primaries()) {
            if (!peer.equals(shard().self())) {
                call(
                        peer,
                        id -> new ReplicateGroup(id, shard().epoch(), records, remainingMillis()),
                        _ -> onStored(peer, sentNanos),
                        failure -> onFailure(peer, failure));
            }
        }
    }

    private void onStored(NodeId peer, long sentNanos) {
        if (!hasPeerAcknowledged) {
            hasPeerAcknowledged = true;
            shard().peers().recordWriteLatency(shard().environment().nanos() - sentNanos);
        }
        round.setState(peer, ReplicaState.OK);
        advance();
    }

    /** The failure may concern only one record, so each is sent again alone. */
    private void onFailure(NodeId peer, CallFailure failure) {
        PeerReply.Refused rejection = failure.rejection();
        if (rejection != null && rejection.reason() == PeerReply.Reason.UNSUPPORTED) {
            // The peer has more shards than assumed. The next group of reads learns their number.
            shard().peers().recordShards(peer, new ShardMap(ShardMap.MAX_SHARDS));
        }
        disband(WriteOperation::resume);
    }

    @Override
    protected void onRingChanged() {
        if (!hasResponded) {
            disband(WriteOperation::onRingChanged);
        }
    }

    @Override
    protected void onDeadline() {
        disband(WriteOperation::onDeadline);
    }

    private void disband(Consumer<WriteOperation> nextStep) {
        end();
        List<WriteOperation> leaving = List.copyOf(members);
        members.clear();
        leaving.forEach(member -> member.leaveGroup(round));
        leaving.forEach(nextStep);
    }

    private void end() {
        endWithoutResult();
        shard().activeOperations().stopAwaitingLateReplies(this);
    }
}
