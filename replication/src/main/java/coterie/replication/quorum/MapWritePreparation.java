package coterie.replication.quorum;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.shard.ShardContext;
import coterie.ring.Target;
import coterie.storage.Change;
import coterie.storage.CoordinatedWrite;
import coterie.storage.MapWrite;
import coterie.storage.Merge;
import coterie.storage.ReplicatedRecord;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Performs the reads that a primary needs before it writes to a key that holds, or used to hold, a
 * map (a value whose fields merge automatically).
 */
final class MapWritePreparation {

    private final Coordinator coordinator;
    private final ShardContext shard;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final LateStoragePolicy ifLate;
    private final Consumer<WriteOutcome> listener;
    private final long deadline;

    MapWritePreparation(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            LateStoragePolicy ifLate,
            Consumer<WriteOutcome> listener) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request;
        this.quorum = quorum;
        this.ifLate = ifLate;
        this.listener = listener;
        this.deadline = shard.environment().nanos() + request.timeoutNanos();
    }

    /**
     * Applies a map update, reading the map first if necessary. A removal must know which entries
     * exist. An update with a context or in a session must follow the client's earlier writes,
     * which this replica may have missed.
     */
    void update(MapUpdate update) {
        if (update.needsClusterTime()
                && shard.clusterClock().trustedMillisOrRequestGrant() == Value.NO_TIME) {
            listener.accept(Failure.NotReady.NO_CLUSTER_TIME);
        } else if (update.hasRemovals()
                || request.context() != null
                || quorum.kind() == Quorum.Kind.SESSION) {
            read(siblings ->
                    write(operation -> operation.start(toWrite(update, siblings), siblings)));
        } else {
            newWriteOperation().start(toWrite(update, Siblings.NONE), Siblings.NONE);
        }
    }

    /** Replaces the key's values. A map needs cluster time for its expiry and its request ids. */
    void restore(KeyWrite.Restore restore) {
        long writtenAtMillis = shard.environment().wallMillis();
        if (restore.values().stream().anyMatch(Value::isMapEntry)) {
            if (shard.clusterClock().trustedMillisOrRequestGrant() == Value.NO_TIME) {
                listener.accept(Failure.NotReady.NO_CLUSTER_TIME);
                return;
            }
            writtenAtMillis = shard.clusterClock().upperBoundMillis();
        }
        CoordinatedWrite.Restore write =
                new CoordinatedWrite.Restore(
                        restore.values(),
                        restore.mapExpiresAtMillis(),
                        Objects.requireNonNullElse(request.context(), CausalContext.EMPTY),
                        coordinator.prunedEntries().forKey(request.key()),
                        writtenAtMillis,
                        quorum.maxReplicaCount(),
                        shard.clusterClock().millis());
        newWriteOperation().start(write, Siblings.NONE);
    }

    private MapWrite toWrite(MapUpdate update, Siblings readSiblings) {
        return new MapWrite(
                update,
                readSiblings,
                request.context(),
                shard.environment().wallMillis(),
                quorum.maxReplicaCount(),
                shard.clusterClock().millis(),
                shard.clusterClock().upperBoundMillis(),
                shard.rings().metadata().supports(ClusterVersion.V0_4)
                        ? MapUpdate.MAX_ENTRIES
                        : MapWrite.NO_BLOCKS);
    }

    /**
     * Returns the listener for a put or delete that has a context. If the write is rejected because
     * the key is a map, this replica may have missed the map's deletion. The listener then reads
     * the key, and retries if the map is gone.
     */
    Consumer<WriteOutcome> retryIfMapDeleted(Value value) {
        return outcome -> {
            if (!(outcome instanceof WriteOutcome.Rejected(Change.WrongType _))) {
                listener.accept(outcome);
                return;
            }
            read(siblings -> {
                if (siblings.withoutExpiredEntries(shard.clusterClock().millis()).hasMapEntries()) {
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
        int memberCount = shard.placement().listSize(quorum.kind());

        coordinator.read(
                new GetRequest(
                        request.key(),
                        request.context(),
                        null,
                        null,
                        quorum.kind(),
                        remainingNanos(),
                        request.trace()),
                quorum.forPrecedingRead(null, bucket).coveringEarlierWrites(bucket, memberCount),
                outcome -> {
                    switch (outcome) {
                        case ReadOutcome.Read found -> onSiblings.accept(found.siblings());
                        case Failure failure -> listener.accept(failure);
                    }
                });
    }

    /**
     * Starts the write if this node is still a replica; the ring may have changed during the read.
     */
    private void write(Consumer<WriteOperation> start) {
        if (coordinator.isPrimary(request.key(), quorum)) {
            start.accept(newWriteOperation());
        } else if (ifLate.mayForward()) {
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
                ifLate,
                listener);
    }

    private long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }
}
