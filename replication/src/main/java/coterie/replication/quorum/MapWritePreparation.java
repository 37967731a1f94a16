package coterie.replication.quorum;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.ShardContext;
import coterie.ring.Target;
import coterie.storage.Change;
import coterie.storage.Merge;
import coterie.storage.ReplicatedRecord;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.function.Consumer;

/** The steps that a primary takes before it writes to a key that is a map, or was one. */
final class MapWritePreparation {

    private final Coordinator coordinator;
    private final ShardContext shard;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final boolean mayForward;
    private final Consumer<WriteOutcome> listener;
    private final long deadline;

    MapWritePreparation(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            boolean mayForward,
            Consumer<WriteOutcome> listener) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request;
        this.quorum = quorum;
        this.mayForward = mayForward;
        this.listener = listener;
        this.deadline = shard.environment().nanos() + request.timeoutNanos();
    }

    /**
     * A removal applies to what a read finds. With a context or in a session, an update also
     * follows the client's earlier writes, which this replica may have missed.
     */
    void update(MapUpdate update) {
        if (update.hasRequestId()
                && shard.clusterClock().trustedMillisOrRequestGrant() == Value.NO_TIME) {
            listener.accept(Failure.NotReady.NO_CLUSTER_TIME);
        } else if (update.hasRemovals()
                || request.context() != null
                || quorum.kind() == Quorum.Kind.SESSION) {
            read(siblings -> write(operation -> operation.start(update, siblings)));
        } else {
            newWriteOperation().start(update, Siblings.NONE);
        }
    }

    /** The listener of a plain write with a context, which may be that of a map's delete. */
    Consumer<WriteOutcome> retryIfMapDeleted(Value value) {
        return outcome -> {
            if (!(outcome instanceof WriteOutcome.Rejected(Change.WrongType _))) {
                listener.accept(outcome);
                return;
            }
            read(siblings -> {
                if (siblings.hasMapEntries()) {
                    listener.accept(outcome);
                } else {
                    Merge merge =
                            new Merge(
                                    new ReplicatedRecord(siblings, quorum.maxReplicaCount()),
                                    false);
                    shard.engine()
                            .update(
                                    request.key(),
                                    merge,
                                    _ -> write(operation -> operation.start(value)));
                }
            });
        };
    }

    private void read(Consumer<Siblings> onSiblings) {
        BucketProperties bucket = shard.rings().bucketProperties(request.key().bucket());
        int memberCount = shard.rings().readRing().nonStandbyCount();
        ReplicaCount r =
                quorum.kind() == Quorum.Kind.SESSION ? ReplicaCount.Symbolic.QUORUM : bucket.r();
        QuorumSpec readQuorum =
                new QuorumSpec(
                        quorum.n(),
                        r.resolve(quorum.n()) > quorum.n() ? ReplicaCount.Symbolic.ALL : r,
                        quorum.kind(),
                        quorum.earlierN());
        // As for a client's read, a majority finds what was written under an earlier n.
        boolean includesEarlierN =
                !bucket.earlierN().isEmpty()
                        && quorum.n() >= Math.min(bucket.n(), memberCount)
                        && readQuorum.resolve(memberCount).isStrictMajority();
        coordinator.read(
                new GetRequest(
                        request.key(),
                        request.context(),
                        null,
                        null,
                        quorum.kind(),
                        remainingNanos(),
                        request.trace()),
                includesEarlierN ? readQuorum.withEarlierN(bucket.earlierN()) : readQuorum,
                outcome -> {
                    switch (outcome) {
                        case ReadOutcome.Read found -> onSiblings.accept(found.siblings());
                        case Failure failure -> listener.accept(failure);
                    }
                });
    }

    /** The ring may have changed during the read. */
    private void write(Consumer<WriteOperation> start) {
        if (coordinator.isReplica(request.key(), quorum.n())) {
            start.accept(newWriteOperation());
        } else if (mayForward) {
            coordinator.forward(request.withTimeout(remainingNanos()), quorum, listener);
        } else {
            listener.accept(new Failure.NotReady("the ring has changed"));
        }
    }

    private WriteOperation newWriteOperation() {
        return new WriteOperation(
                coordinator,
                request.withTimeout(remainingNanos()),
                Target.primary(shard.self()),
                quorum,
                mayForward,
                listener);
    }

    private long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }
}
