package coterie.replication.quorum;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PartialRead;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.shard.ShardContext;
import coterie.storage.Change;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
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
    private final BucketProperties bucket;
    private final Consumer<WriteOutcome> listener;
    private final long deadline;

    ReadBeforeWrite(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            BucketProperties bucket,
            Consumer<WriteOutcome> listener) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request.withOverwrite(replacesAll(request, bucket));
        this.quorum = quorum;
        this.bucket = bucket;
        this.listener = listener;
        this.deadline = shard.environment().nanos() + request.timeoutNanos();
    }

    /** For a map update, {@link WriteAttempt} does the read. */
    static boolean isNeeded(PutRequest request, QuorumSpec quorum, BucketProperties bucket) {
        boolean isSessionPut =
                quorum.kind() == Quorum.Kind.SESSION && request.action() instanceof KeyWrite.Store;
        return request.action() instanceof KeyWrite.Touch
                || replacesAll(request, bucket)
                || (isSessionPut && (request.context() == null || isLastWriteWins(bucket)));
    }

    private static boolean replacesAll(PutRequest request, BucketProperties bucket) {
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
        QuorumSpec readQuorum = quorum.forPrecedingRead(request.options().r(), bucket);
        if (request.options().n() == null) {
            readQuorum =
                    readQuorum.coveringEarlierWrites(
                            bucket, shard.placement().listSize(quorum.kind()));
        }
        if (request.action() instanceof KeyWrite.Touch(long expiresAtMillis)) {
            coordinator.read(
                    request.precedingRead(request.context(), quorum, request.timeoutNanos()),
                    readQuorum,
                    onSuccess(read -> touch(read, expiresAtMillis)));
            return;
        }
        Consumer<ReadOutcome> onRead = onSuccess(read -> supersede(read.siblings(), listener));
        if (quorum.kind() == Quorum.Kind.SESSION) {
            coordinator
                    .newRead(
                            request.precedingRead(null, quorum, request.timeoutNanos()),
                            readQuorum,
                            onRead)
                    .startIgnoringLoss();
        } else {
            // The write needs only W, so a read that misses R must leave it time.
            coordinator
                    .newRead(
                            request.precedingRead(null, quorum, request.timeoutNanos() / 2),
                            readQuorum,
                            onRead)
                    .startBeforeWrite((siblings, missed) ->
                            supersede(siblings, outcome -> respondAsPartial(outcome, missed)));
        }
    }

    private Consumer<ReadOutcome> onSuccess(Consumer<ReadOutcome.Read> next) {
        return outcome -> {
            switch (outcome) {
                case ReadOutcome.Read read -> next.accept(read);
                case Failure failure -> listener.accept(failure);
            }
        };
    }

    private void respondAsPartial(WriteOutcome outcome, Failure missed) {
        listener.accept(
                outcome instanceof WriteOutcome.Written written
                        ? written.asPartial(PartialRead.of(missed))
                        : outcome);
    }

    /** Gives the write the same effect as on a replica that holds these siblings. */
    private void supersede(Siblings siblings, Consumer<WriteOutcome> onOutcome) {
        Sibling latest = siblings.lastWritten();
        if (latest == null
                || !(request.options().overwrites()
                        || isLastWriteWins(bucket)
                        || siblings.isAbsent())) {
            write(request, onOutcome);
        } else if (!request.action().isDelete()
                && siblings.withoutExpiredEntries(shard.expiryCutoffMillis()).hasMapEntries()) {
            onOutcome.accept(new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE));
        } else {
            CausalContext context =
                    siblings.context()
                            .join(
                                    Objects.requireNonNullElse(
                                            request.context(), CausalContext.EMPTY));
            long latestMillis =
                    Math.max(
                            latest.writtenAtMillis(),
                            Objects.requireNonNullElse(request.latestWriteMillis(), 0L));
            write(
                    request.withContext(context, isLastWriteWins(bucket) ? latestMillis : null),
                    onOutcome);
        }
    }

    private void touch(ReadOutcome.Read read, long expiresAtMillis) {
        long nowMillis = shard.expiryCutoffMillis();
        ReadOutcome.Read visible = read.visibleToClient(bucket, nowMillis);
        Content content = visible.siblings().onlyContent(expiresAtMillis);
        if (content == null) {
            listener.accept(new WriteOutcome.NotTouched(visible));
            return;
        }
        // Older releases can only write the value again.
        Siblings touched =
                shard.rings().metadata().supports(ClusterVersion.V0_5)
                        ? read.siblings().touched(content, nowMillis)
                        : null;
        write(
                request.withAction(
                                touched == null
                                        ? new KeyWrite.Store(content)
                                        : new KeyWrite.StoreTouched(touched))
                        .withContext(read.siblings().context(), visible.latestWriteMillis()),
                listener);
    }

    private void write(PutRequest write, Consumer<WriteOutcome> onOutcome) {
        coordinator.put(
                write.withTimeout(Math.max(0, deadline - shard.environment().nanos())),
                quorum,
                onOutcome);
    }
}
