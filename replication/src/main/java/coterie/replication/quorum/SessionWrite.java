package coterie.replication.quorum;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.quorum.replica.Replica;
import coterie.replication.shard.ShardContext;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * A write with session guarantees. It first reads from a majority, so that it supersedes their
 * values and not only the coordinator's. A coordinator that missed the session's last write would
 * otherwise delete nothing, leave a tombstone beside a new value, or lose to an older write because
 * its clock is slow.
 */
record SessionWrite(
        Coordinator coordinator,
        PutRequest request,
        QuorumSpec quorum,
        BucketProperties bucket,
        Consumer<WriteOutcome> listener) {

    /**
     * No read is needed in a bucket with siblings if the write has a context, which already defines
     * what it replaces. For a map update, {@link MapWritePreparation} does the read.
     */
    static boolean needsRead(PutRequest request, BucketProperties bucket) {
        return request.action() instanceof KeyWrite.Store
                && (request.context() == null
                        || bucket.conflict() == BucketProperties.Conflict.LAST_WRITE_WINS);
    }

    void start(Replica localReplica) {
        ShardContext shard = coordinator.shard();
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        QuorumSpec majority =
                new QuorumSpec(
                        quorum.n(), ReplicaCount.Symbolic.QUORUM, quorum.kind(), quorum.earlierN());
        GetRequest read =
                new GetRequest(
                        request.key(),
                        null,
                        null,
                        null,
                        quorum.kind(),
                        request.timeoutNanos(),
                        request.trace());
        Consumer<ReadOutcome> onRead =
                outcome -> {
                    long remainingNanos = Math.max(0, deadline - shard.environment().nanos());
                    switch (outcome) {
                        case ReadOutcome.Read result ->
                                coordinator.put(
                                        requestThatSupersedes(result.siblings())
                                                .withTimeout(remainingNanos),
                                        quorum,
                                        listener);
                        case Failure failure -> listener.accept(failure);
                    }
                };
        new ReadOperation(shard, localReplica, read, majority, onRead).start();
    }

    /**
     * Returns the request adjusted so that it has the same effect as on a replica that holds these
     * siblings.
     */
    private PutRequest requestThatSupersedes(Siblings siblings) {
        Sibling latestSibling = siblings.lastWritten();
        if (latestSibling == null) {
            return request;
        }
        CausalContext context = request.context();
        return switch (bucket.conflict()) {
            case SIBLINGS ->
                    request.action().isDelete() || siblings.isAbsent()
                            ? request.withContext(siblings.context(), null)
                            : request;
            case LAST_WRITE_WINS ->
                    request.withContext(
                            context == null ? siblings.context() : context.join(siblings.context()),
                            Math.max(
                                    latestSibling.writtenAtMillis(),
                                    Objects.requireNonNullElse(request.latestWriteMillis(), 0L)));
        };
    }
}
