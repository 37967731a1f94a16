package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.GetRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.ReplicationOperation;
import coterie.replication.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.SharedRecord;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the result of a strict read on R primaries before the response. It writes first to the
 * stale replicas that replied, and to a replica that was not queried if one of them fails. During a
 * ring change it needs R in each ring, so that a read in either finds the result.
 */
final class WriteBack extends ReplicationOperation<Failure.@Nullable QuorumNotMet> {

    private final Siblings merged;
    private final Replies replies;
    private final int copies;
    private Round round;

    /**
     * @param replies what the read found, and will answer
     * @param terms of the read
     * @param listener hears null once R primaries hold it, or the failure; nothing where the ring
     *     changes meanwhile, since the read begins again then
     */
    WriteBack(
            ShardContext shard,
            GetRequest read,
            Replies replies,
            QuorumSpec terms,
            long timeoutNanos,
            Consumer<Failure.@Nullable QuorumNotMet> listener) {
        super(shard, read.key(), timeoutNanos, read.trace(), listener);
        this.merged = replies.merged();
        this.replies = replies;
        List<PreferenceList> lists = shard.rings().writeLists(key(), terms.copies());

        this.round = Round.of(lists, terms);
        this.copies = Math.max(replies.copies(), round.copies());
    }

    void start() {
        armDeadline();
        for (NodeId node : replies.holdersOf(merged)) {
            round = round.with(Target.primary(node), ReplicaState.OK);
        }
        replies.behind(merged).stream().filter(round.primaries()::contains).forEach(this::bring);
        proceed();
    }

    private void bring(NodeId node) {
        if (!hasEnded()) {
            Target primary = Target.primary(node);
            round = round.with(primary, ReplicaState.PENDING);
            replicate(primary, new SharedRecord(merged, copies));
        }
    }

    private void proceed() {
        for (NodeId primary : round.primaries()) {
            boolean isWanted = round.isJoint() || round.expected() < round.quorum().required();
            if (isWanted && !round.wasAsked(primary)) {
                bring(primary);
            }
        }
        QuorumProgress progress = round.progress();
        if (progress != QuorumProgress.PENDING) {
            conclude(progress);
        }
    }

    @Override
    protected void heard(NodeId node, ReplicaState state) {
        tracer().heard(node, state);
        if (state == ReplicaState.OK) {
            replies.repaired(node, merged);
        }
        round = round.with(node, state);
        proceed();
    }

    @Override
    protected void ringChanged() {
        end();
    }

    @Override
    protected void expired() {
        round = round.late();
        conclude(round.progress());
    }

    private void conclude(QuorumProgress progress) {
        finish(progress == QuorumProgress.MET ? null : round.notMet(Failure.Outcome.NOTHING_DONE));
    }
}
