package coterie.node.barrier;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.PeerShards;
import coterie.cluster.shard.ShardContext;
import coterie.node.barrier.MemberCheck.Verdict;
import coterie.node.report.ReportRequest;
import coterie.replication.repair.IsCopied;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntConsumer;

/**
 * Waits for every reachable member, and reports whether all members have confirmed a check. Runs on
 * the first shard's mailbox.
 */
public final class MemberBarrier extends Operation<Boolean> {

    /** How long a background proof waits for one reply. */
    public static final long TIMEOUT_NANOS = 3_000_000_000L;

    private static final long POLL_NANOS = 20_000_000L;

    private final MemberCheck check;
    private final Set<NodeId> awaited = new TreeSet<>();
    private boolean isConfirmed = true;

    public MemberBarrier(
            ShardContext shard,
            MemberCheck check,
            long timeoutNanos,
            Runnable onConfirmed,
            Runnable otherwise) {
        super(shard, timeoutNanos, hasConfirmed -> (hasConfirmed ? onConfirmed : otherwise).run());
        this.check = check;
    }

    /** Asks all members that have not been removed. */
    public void askAll(ClusterMetadata metadata) {
        Map<NodeId, MemberState> states = metadata.membership().states();
        ask(
                states.keySet().stream()
                        .filter(member -> states.get(member) != MemberState.REMOVED)
                        .toList());
    }

    public void ask(List<NodeId> members) {
        awaited.addAll(members);
        armDeadline();
        List.copyOf(awaited).forEach(this::send);
        schedule(POLL_NANOS, this::skipUnreachableMembers);
    }

    private void send(NodeId member) {
        switch (check) {
            case MemberCheck.OfNode ofNode ->
                    call(
                            member,
                            id -> new ReportRequest(id, shard().epoch(), ofNode.topic()),
                            reply -> {
                                if (reply.text().equals(Verdict.RETRY.text())) {
                                    schedule(POLL_NANOS, () -> send(member));
                                } else {
                                    complete(member, reply.text().equals(Verdict.YES.text()));
                                }
                            },
                            _ -> complete(member, false));
            case MemberCheck.Copied(Command.EndQuorumChange end) ->
                    PeerShards.visitAll(
                            shard().rings().readRing().partitioner().all(),
                            (partition, next) -> askShard(end, member, partition, next),
                            () -> complete(member, true));
        }
    }

    /** Each call has its own timeout, because a distant member may have many shards. */
    private void askShard(
            Command.EndQuorumChange end,
            NodeId member,
            PartitionId partition,
            IntConsumer onCopied) {
        new PeerCall(shard(), member, TIMEOUT_NANOS)
                .send(
                        id -> new IsCopied(id, end.at(), partition, end.bucket(), end.checkId()),
                        reply -> {
                            if (reply.isCopied()) {
                                onCopied.accept(reply.shardCount());
                            } else {
                                complete(member, false);
                            }
                        },
                        _ -> complete(member, false));
    }

    private void skipUnreachableMembers() {
        for (NodeId member : List.copyOf(awaited)) {
            if (!shard().isReachable(member) || shard().healthOf(member).isDiskUnusable()) {
                complete(member, false);
            }
        }
        schedule(POLL_NANOS, this::skipUnreachableMembers);
    }

    private void complete(NodeId member, boolean hasConfirmed) {
        isConfirmed &= hasConfirmed;
        if (awaited.remove(member) && awaited.isEmpty()) {
            finish(isConfirmed);
        }
    }

    @Override
    protected void onDeadline() {
        finish(false);
    }
}
