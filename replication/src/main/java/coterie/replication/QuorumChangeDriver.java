package coterie.replication;

import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.ProposalResult;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.repair.ReplicaCountRaiser.Goal;
import coterie.replication.shard.PeerCall;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;

/**
 * Lets the leader end each change of a bucket's n or w, once every shard of every member has done
 * its part. The proof names its check and epoch, so a deposed leader does no harm. Runs on the
 * first shard's mailbox.
 */
final class QuorumChangeDriver {

    private static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long POLL_NANOS = 500_000_000L;

    private final ShardContext shard;
    private final MetadataLog log;

    /** The buckets take turns, so that a large one delays no other. */
    private String lastBucket = "";

    private boolean isBusy;

    QuorumChangeDriver(ShardContext shard, MetadataLog log) {
        this.shard = shard;
        this.log = log;
    }

    void onMetadataChanged() {
        if (!isBusy) {
            step();
        }
    }

    private void step() {
        ClusterMetadata metadata = shard.rings().metadata();
        NavigableMap<String, Goal> goals = Goal.allIn(metadata);
        isBusy = !goals.isEmpty() && metadata.supports(ClusterVersion.V0_7);
        if (!isBusy) {
            return;
        }
        if (!shard.self().equals(log.view().leader())) {
            pause();
            return;
        }
        lastBucket = Objects.requireNonNullElse(goals.higherKey(lastBucket), goals.firstKey());
        long checkId = metadata.bucket(lastBucket).quorumChange().checkId();
        if (checkId == 0) {
            propose(
                    new Command.BeginEmptinessCheck(
                            lastBucket, shard.environment().random().nextLong() | 1));
        } else {
            askMembers(
                    new Command.ClearEarlierN(lastBucket, checkId, shard.epoch()),
                    shard.rings().readRing().members().stream().map(Member::id).iterator());
        }
    }

    private void askMembers(Command.ClearEarlierN end, Iterator<NodeId> members) {
        if (members.hasNext()) {
            askShards(
                    end,
                    members.next(),
                    shard.rings().readRing().partitioner().all(),
                    () -> askMembers(end, members));
        } else {
            propose(end);
        }
    }

    private void askShards(
            Command.ClearEarlierN end,
            NodeId member,
            List<PartitionId> remaining,
            Runnable onCopied) {
        if (remaining.isEmpty()) {
            onCopied.run();
            return;
        }
        PartitionId partition = remaining.getFirst();
        new PeerCall(shard, member, TIMEOUT_NANOS)
                .send(
                        id ->
                                new PeerRequest.IsCopied(
                                        id, end.at(), partition, end.bucket(), end.checkId()),
                        reply -> {
                            if (reply.isCopied()) {
                                askShards(
                                        end,
                                        member,
                                        new ShardMap(reply.shardCount())
                                                .withoutShardOf(partition, remaining),
                                        onCopied);
                            } else {
                                pause();
                            }
                        },
                        _ -> pause());
    }

    private void propose(Command command) {
        log.propose(
                command,
                TIMEOUT_NANOS,
                result -> {
                    if (result instanceof ProposalResult.Committed) {
                        shard.environment().schedule(0, this::step);
                    } else {
                        pause();
                    }
                });
    }

    private void pause() {
        shard.environment().schedule(POLL_NANOS, this::step);
    }
}
