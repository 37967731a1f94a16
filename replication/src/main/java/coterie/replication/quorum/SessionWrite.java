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
 * A session's write, which reads first so that it replaces what a majority holds rather than what
 * its coordinator holds. A coordinator that missed the session's last write would otherwise delete
 * nothing, leave a tombstone beside a new value, or lose to an older write because its clock is
 * slow.
 */
record SessionWrite(
        Coordinator coordinator,
        PutRequest request,
        QuorumSpec terms,
        BucketProperties bucket,
        Consumer<WriteOutcome> listener) {

    /**
     * Where siblings are kept, a context says all that the write replaces. The coordinator of a
     * map's update reads by itself.
     */
    static boolean readsFirst(PutRequest request, BucketProperties bucket) {
        return request.action() instanceof KeyWrite.Store
                && (request.seen() == null
                        || bucket.conflict() == BucketProperties.Conflict.LAST_WRITE_WINS);
    }

    void start(Replica own) {
        ShardContext shard = coordinator.shard();
        long deadline = shard.environment().nanos() + request.timeoutNanos();
        QuorumSpec majority =
                new QuorumSpec(terms.n(), ReplicaCount.Word.QUORUM, terms.kind(), terms.earlierN());
        GetRequest read =
                new GetRequest(
                        request.key(),
                        null,
                        null,
                        null,
                        terms.kind(),
                        request.timeoutNanos(),
                        request.trace());
        Consumer<ReadOutcome> write =
                outcome -> {
                    long left = Math.max(0, deadline - shard.environment().nanos());
                    switch (outcome) {
                        case ReadOutcome.Read found ->
                                coordinator.put(
                                        after(found.siblings()).within(left), terms, listener);
                        case Failure failure -> listener.accept(failure);
                    }
                };
        new ReadOperation(shard, own, read, majority, write).start();
    }

    /** The write as a replica would apply it that held these siblings. */
    private PutRequest after(Siblings held) {
        Sibling last = held.lastWritten();
        if (last == null) {
            return request;
        }
        CausalContext seen = request.seen();
        return switch (bucket.conflict()) {
            case SIBLINGS ->
                    request.action().isDelete() || held.isAbsent()
                            ? request.having(held.context(), null)
                            : request;
            case LAST_WRITE_WINS ->
                    request.having(
                            seen == null ? held.context() : seen.join(held.context()),
                            Math.max(
                                    last.writtenAtMillis(),
                                    Objects.requireNonNullElse(request.latestMillis(), 0L)));
        };
    }
}
