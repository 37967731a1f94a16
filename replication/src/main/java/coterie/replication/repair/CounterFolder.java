package coterie.replication.repair;

import coterie.replication.shard.Event;
import coterie.replication.shard.JobQueue;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PageLoop;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.RepairRequest.Phase;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Change;
import coterie.storage.Fold;
import coterie.storage.FoldScan;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.map.TotalVersion;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Keeps counters small, by the rules of {@link Folding} and the proof that also purges tombstones.
 * Only a partition's first primary folds, because two folds could share a total.
 */
final class CounterFolder {

    private static final long TOTAL_BYTES = 64;

    private final ShardContext shard;
    private final BiPredicate<PartitionId, Long> isProven;
    private final JobQueue<PartitionId, Boolean> jobs;

    /**
     * @param isProven whether the {@link PurgeProof} of a partition covers a commit
     */
    CounterFolder(ShardContext shard, BiPredicate<PartitionId, Long> isProven) {
        this.shard = shard;
        this.isProven = isProven;
        this.jobs = new JobQueue<>(shard.environment(), 1, this::visit, (_, _) -> {});
    }

    /** Proposes to fold each map of the partition that has too many totals. */
    void visit(PartitionId partition) {
        jobs.add(partition);
    }

    private void visit(PartitionId partition, Consumer<Boolean> ended) {
        Epoch epoch = shard.epoch();
        new PageLoop<FoldScan.Entry>(
                        shard,
                        after -> new FoldScan(partition, after, false),
                        () -> epoch.equals(shard.epoch()))
                .run(
                        (page, next) -> propose(partition, epoch, page.entries().iterator(), next),
                        () -> ended.accept(true));
    }

    private void propose(
            PartitionId partition,
            Epoch epoch,
            Iterator<FoldScan.Entry> maps,
            LongConsumer nextPage) {
        while (maps.hasNext() && epoch.equals(shard.epoch())) {
            FoldScan.Entry map = maps.next();
            if (isProven.test(partition, map.commit())) {
                long pauseNanos = shard.budget().spendOnWrite(map.totals().size() * TOTAL_BYTES);
                Runnable next = () -> propose(partition, epoch, maps, nextPage);
                new Proposal(partition, map, () -> shard.environment().after(pauseNanos, next))
                        .start();
                return;
            }
        }
        nextPage.accept(0);
    }

    /** Responds to the first primary. */
    void asked(RepairRequest.FoldTotals request, Consumer<PeerReply> listener) {
        Consumer<List<TotalVersion>> answer =
                totals ->
                        listener.accept(
                                new RepairReply.Totals(request.id(), shard.epoch(), totals));
        if (request.phase() == Phase.DROP) {
            shard.engine().update(request.key(), fold(List.of()), _ -> answer.accept(List.of()));
            return;
        }
        shard.engine()
                .scan(
                        new FoldScan(request.partition(), request.key(), true),
                        page -> {
                            if (page != null && page.entries().isEmpty()) {
                                answer.accept(List.of());
                            } else if (page != null
                                    && isProven.test(
                                            request.partition(),
                                            page.entries().getFirst().commit())) {
                                answer.accept(page.entries().getFirst().totals());
                            } else {
                                listener.accept(
                                        new PeerReply.Refused(
                                                request.id(),
                                                shard.epoch(),
                                                PeerReply.Reason.NOT_READY));
                            }
                        });
    }

    private Fold fold(List<TotalVersion> agreed) {
        return new Fold(agreed, shard.clusterClock().requireMillis());
    }

    /**
     * Asks the other replicas of one map, folds here what all have named, and has them list their
     * totals again. The fold spreads with the next write or repair.
     */
    private final class Proposal extends Operation<Void> implements UpdateListener {

        private final PartitionId partition;
        private final Key key;
        private final List<NodeId> others;
        private final Set<TotalVersion> agreed;
        private int awaited;
        private volatile boolean isOutdated;

        Proposal(PartitionId partition, FoldScan.Entry map, Runnable then) {
            super(shard, PurgeOperation.TIMEOUT_NANOS, _ -> then.run());
            List<NodeId> replicas = shard.holders().now(partition);
            this.partition = partition;
            this.key = map.key();
            this.others = replicas.subList(1, Math.min(map.copies(), replicas.size()));
            this.agreed = new LinkedHashSet<>(map.totals());
        }

        void start() {
            armDeadline();
            askAll(Phase.AGREE, () -> shard.engine().update(key, fold(List.copyOf(agreed)), this));
        }

        private void askAll(Phase phase, Runnable then) {
            awaited = others.size();
            if (others.isEmpty()) {
                then.run();
            }
            for (NodeId other : others) {
                call(
                        other,
                        id ->
                                new RepairRequest.FoldTotals(
                                        id, shard.epoch(), partition, phase, key),
                        reply -> {
                            agreed.retainAll(new HashSet<>(reply.totals()));
                            if (--awaited == 0) {
                                then.run();
                            }
                        },
                        _ -> finish(null));
            }
        }

        @Override
        public boolean isStillWanted() {
            return !isOutdated && remainingNanos() > 0;
        }

        @Override
        public void completed(UpdateOutcome outcome) {
            if (outcome instanceof UpdateOutcome.Durable(Change.Store _)) {
                shard.happened(Event.TOTALS_FOLDED);
            }
            askAll(Phase.DROP, () -> finish(null));
        }

        @Override
        protected void ringChanged() {
            isOutdated = true;
            finish(null);
        }

        @Override
        protected void expired() {
            finish(null);
        }
    }
}
