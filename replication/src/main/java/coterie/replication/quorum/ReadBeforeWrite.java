package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.shard.ShardContext;
import coterie.storage.update.Change;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * A write that depends on the key's current values: a touch, or a delete, overwrite or session
 * write without a context. It reads them first, because its coordinator may have missed earlier
 * writes.
 */
final class ReadBeforeWrite {

    private final Coordinator coordinator;
    private final ShardContext shard;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final QuorumRules rules;
    private final BucketProperties bucket;
    private final Consumer<WriteOutcome> listener;
    private final long deadline;

    ReadBeforeWrite(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            QuorumRules rules,
            Consumer<WriteOutcome> listener) {
        this.rules = rules;
        this.bucket = rules.bucket();
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request.withOverwrite(replacesAll(request, bucket));
        this.quorum = quorum;

        this.listener = listener;
        this.deadline = shard.environment().nanos() + request.timeoutNanos();
    }

    /**
     * Whether the write must read the key first. For a map update, {@link WriteAttempt} does the
     * read.
     */
    static boolean isNeeded(PutRequest request, QuorumSpec quorum, BucketProperties bucket) {
        boolean isSessionPut =
                quorum.kind() == Quorum.Kind.SESSION && request.action() instanceof KeyWrite.Store;
        return request.action() instanceof KeyWrite.Touch
                || replacesAll(request, bucket)
                || (isSessionPut && (request.context() == null || isLastWriteWins(bucket)));
    }

    static boolean replacesAll(PutRequest request, BucketProperties bucket) {
        return request.context() == null
                && request.action() instanceof KeyWrite.Store
                && (request.action().isDelete()
                        || Objects.requireNonNullElse(
                                request.options().overwrite(), bucket.overwrite()));
    }

    private static boolean isLastWriteWins(BucketProperties bucket) {
        return bucket.conflict() == BucketProperties.Conflict.LAST_WRITE_WINS;
    }

    void start() {
        long timeoutNanos = request.timeoutNanos();
        ReplicaCount r = request.options().r();
        if (request.action() instanceof KeyWrite.Touch(long expiresAtMillis)) {
            coordinator.read(
                    request.precedingRead(request.context(), quorum, timeoutNanos),
                    rules.forPrecedingRead(quorum, r),
                    ReadPurpose.RETURN,
                    onSuccess(read -> touch(read, expiresAtMillis)));
            return;
        }
        boolean isSession = quorum.kind() == Quorum.Kind.SESSION;
        if (r == null && !request.options().overwrites()) {
            r = rules.defaultR(quorum); // a session's put must follow only the session's writes
        }
        ReadPurpose purpose =
                isSession
                        ? ReadPurpose.REPLACE_IN_SESSION
                        : rules.promisesOverlap(quorum, r)
                                ? ReadPurpose.FIND_ALL
                                : ReadPurpose.REPLACE;
        // A REPLACE read may wait until its timeout, and the write then continues with what was
        // found. The read gets only half of the time, so that the write can still complete.
        long readNanos = purpose == ReadPurpose.REPLACE ? timeoutNanos / 2 : timeoutNanos;
        coordinator.read(
                request.precedingRead(null, quorum, readNanos),
                rules.forPrecedingRead(quorum, r),
                purpose,
                onSuccess(this::supersede));
    }

    private Consumer<ReadOutcome> onSuccess(Consumer<ReadOutcome.Read> next) {
        return outcome -> {
            switch (outcome) {
                case ReadOutcome.Read read -> next.accept(read);
                case Failure failure -> listener.accept(failure);
            }
        };
    }

    /**
     * Continues with the write. If it must replace what the read has found, it takes the read's
     * context, so that it has that effect even on a coordinator that has missed those values.
     */
    private void supersede(ReadOutcome.Read read) {
        Siblings siblings = read.siblings();
        Sibling latest = siblings.lastWritten();
        if (siblings.context().isEmpty()
                || !(request.options().overwrites()
                        || isLastWriteWins(bucket)
                        || siblings.isAbsent())) {
            write(request, read, listener);
        } else if (!request.action().isDelete()
                && siblings.withoutExpiredEntries(shard.expiryCutoffMillis()).hasMapEntries()) {
            listener.accept(new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE));
        } else {
            CausalContext context =
                    siblings.context()
                            .join(
                                    Objects.requireNonNullElse(
                                            request.context(), CausalContext.EMPTY));
            long latestMillis =
                    Math.max(
                            latest == null ? 0 : latest.writtenAtMillis(),
                            Objects.requireNonNullElse(request.latestWriteMillis(), 0L));
            write(
                    request.withContext(context, isLastWriteWins(bucket) ? latestMillis : null),
                    read,
                    listener);
        }
    }

    private void touch(ReadOutcome.Read read, long expiresAtMillis) {
        long nowMillis = shard.expiryCutoffMillis();
        ReadOutcome.Read visible = read.visibleToClient(bucket, nowMillis);
        Siblings touched =
                read.siblings().touched(expiresAtMillis, nowMillis, isLastWriteWins(bucket));
        // A single value that cannot be touched in place is written again.
        Content content = visible.siblings().onlyContent(expiresAtMillis);
        KeyWrite action =
                touched != null
                        ? toWrite(touched)
                        : content != null ? new KeyWrite.Store(content) : null;
        if (action == null) {
            listener.accept(new WriteOutcome.NotTouched(visible));
            return;
        }
        write(
                request.withAction(action)
                        .withContext(read.siblings().context(), visible.latestWriteMillis()),
                read,
                content != null
                        ? listener
                        : outcome -> listener.accept(withClientsContext(outcome)));
    }

    private KeyWrite toWrite(Siblings touched) {
        SiblingsDelta delta = SiblingsDelta.withTouches(touched, _ -> true);
        return delta == null
                ? new KeyWrite.StoreTouched(touched)
                : new KeyWrite.StoreTouchedDelta(delta);
    }

    /**
     * Returns the client's own context in the response to a touch. The touch's context covers all
     * siblings, so the client's next write would otherwise replace some that it has never read.
     */
    private WriteOutcome withClientsContext(WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Written written
                ? new WriteOutcome.Written(
                        Objects.requireNonNullElse(request.context(), CausalContext.EMPTY),
                        written.receipt(),
                        written.latestWriteMillis(),
                        written.siblingCount(),
                        written.partialRead())
                : outcome;
    }

    /**
     * Starts the write. Its listener keeps no reference to the values that were read, because the
     * read has ended, and they no longer count against the memory limit.
     */
    private void write(PutRequest write, ReadOutcome.Read read, Consumer<WriteOutcome> onOutcome) {
        PartialRead partialRead = read.partialRead();
        coordinator.put(
                write.withTimeout(Math.max(0, deadline - shard.environment().nanos())),
                rules.forWrite(quorum),
                outcome -> onOutcome.accept(outcome.after(partialRead)));
    }
}
