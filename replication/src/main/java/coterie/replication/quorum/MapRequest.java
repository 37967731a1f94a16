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
import coterie.storage.SharedRecord;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.function.Consumer;

/** The steps that a primary takes before it writes to a key that is a map, or was one. */
final class MapRequest {

    private final Coordinator coordinator;
    private final ShardContext shard;
    private final PutRequest request;
    private final QuorumSpec terms;
    private final boolean mayForward;
    private final Consumer<WriteOutcome> listener;
    private final long deadline;

    MapRequest(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec terms,
            boolean mayForward,
            Consumer<WriteOutcome> listener) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request;
        this.terms = terms;
        this.mayForward = mayForward;
        this.listener = listener;
        this.deadline = shard.environment().nanos() + request.timeoutNanos();
    }

    /**
     * A removal applies to what a read finds. With a context or in a session, an update also
     * follows the client's earlier writes, which this replica may have missed.
     */
    void update(MapUpdate update) {
        if (update.hasRequestId() && shard.clusterClock().requireMillis() == Value.NO_TIME) {
            listener.accept(Failure.NotReady.NO_CLUSTER_TIME);
        } else if (update.hasRemovals()
                || request.seen() != null
                || terms.kind() == Quorum.Kind.SESSION) {
            read(found -> write(operation -> operation.start(update, found)));
        } else {
            operation().start(update, Siblings.NONE);
        }
    }

    /** The listener of a plain write with a context, which may be that of a map's delete. */
    Consumer<WriteOutcome> unlessDeleted(Value value) {
        return outcome -> {
            if (!(outcome instanceof WriteOutcome.Refused(Change.WrongType _))) {
                listener.accept(outcome);
                return;
            }
            read(found -> {
                if (found.hasEntries()) {
                    listener.accept(outcome);
                } else {
                    Merge merge = new Merge(new SharedRecord(found, terms.copies()), false);
                    shard.engine()
                            .update(
                                    request.key(),
                                    merge,
                                    _ -> write(operation -> operation.start(value)));
                }
            });
        };
    }

    private void read(Consumer<Siblings> then) {
        BucketProperties bucket = shard.rings().bucket(request.key().bucket());
        int members = shard.rings().reads().claimingMembers();
        ReplicaCount r =
                terms.kind() == Quorum.Kind.SESSION ? ReplicaCount.Word.QUORUM : bucket.r();
        QuorumSpec reads =
                new QuorumSpec(
                        terms.n(),
                        r.of(terms.n()) > terms.n() ? ReplicaCount.Word.ALL : r,
                        terms.kind(),
                        terms.earlierN());
        // As for a client's read, a majority finds what was written under an earlier n.
        boolean looksBack =
                !bucket.earlierN().isEmpty()
                        && terms.n() >= Math.min(bucket.n(), members)
                        && reads.among(members).overlapsItself();
        coordinator.read(
                new GetRequest(
                        request.key(),
                        request.seen(),
                        null,
                        null,
                        terms.kind(),
                        remainingNanos(),
                        request.trace()),
                looksBack ? reads.alsoBy(bucket.earlierN()) : reads,
                outcome -> {
                    switch (outcome) {
                        case ReadOutcome.Read found -> then.accept(found.siblings());
                        case Failure failure -> listener.accept(failure);
                    }
                });
    }

    /** The ring may have changed during the read. */
    private void write(Consumer<WriteOperation> start) {
        if (coordinator.isReplica(request.key(), terms.n())) {
            start.accept(operation());
        } else if (mayForward) {
            coordinator.forward(request.within(remainingNanos()), terms, listener);
        } else {
            listener.accept(new Failure.NotReady("the ring has changed"));
        }
    }

    private WriteOperation operation() {
        return new WriteOperation(
                coordinator,
                request.within(remainingNanos()),
                Target.primary(shard.self()),
                terms,
                mayForward,
                listener);
    }

    private long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }
}
