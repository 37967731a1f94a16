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
import coterie.storage.update.EarlierAttempt;
import coterie.storage.update.Observation;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.KeptExpiry;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A write that depends on the key's current values: a touch, a write that keeps an expiry which its
 * context does not tell, or a delete, overwrite or session write without a context. It reads them
 * first, because its coordinator may have missed earlier writes.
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
     * Whether the write must read the key first. For a map update, {@link MapSteps} does the read.
     */
    static boolean isNeeded(PutRequest request, QuorumSpec quorum, BucketProperties bucket) {
        boolean isSessionPut =
                quorum.kind() == Quorum.Kind.SESSION && request.action() instanceof KeyWrite.Store;
        return request.action() instanceof KeyWrite.Touch
                || replacesAll(request, bucket)
                || (request.options().keepsExpiry()
                        && request.options().observed().expiry() == null)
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
        long timeoutNanos = remainingNanos();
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
        Siblings visible = siblings.visibleAt(shard.expiryCutoffMillis(), isLastWriteWins(bucket));
        Attempt attempt = request.options().attempt();
        // A write that can be cancelled replaces exactly what was read.
        boolean isExact = attempt != null && attempt.overwrites();
        if (!isExact
                && (siblings.context().isEmpty()
                        || !(request.options().overwrites()
                                || isLastWriteWins(bucket)
                                || siblings.isAbsent()))) {
            Observation observed = request.options().observed();
            write(
                    request.options().keepsExpiry() && observed.expiry() == null
                            ? request.withObserved(
                                    observed.withExpiry(KeptExpiry.longestOf(visible)))
                            : request,
                    read,
                    listener);
        } else if (!request.action().isDelete()
                && visible.hasMapEntries()
                && (attempt == null || !attempt.isResend())) {
            listener.accept(new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE));
        } else {
            Sibling latest = siblings.lastWritten();
            CausalContext context =
                    siblings.context()
                            .join(
                                    Objects.requireNonNullElse(
                                            request.context(), CausalContext.EMPTY));
            long latestMillis =
                    Math.max(
                            latest == null ? 0 : latest.writtenAtMillis(),
                            Objects.requireNonNullElse(request.latestWriteMillis(), 0L));
            PutRequest replacing =
                    request.withContext(context, isLastWriteWins(bucket) ? latestMillis : null);
            if (shard.storesReceipts() && (isExact || request.options().keepsExpiry())) {
                replacing = replacing.withObserved(Observation.withinWrite(visible));
            }
            write(
                    isExact ? replacing.withOverwrite(false) : replacing,
                    read,
                    this::readAgainAfterFold);
        }
    }

    /**
     * A fold of counters has come between the read and a delete, which has then changed nothing.
     */
    private void readAgainAfterFold(WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Rejected(Change.CounterChanged _)
                && remainingNanos() > 0) {
            start();
        } else {
            listener.accept(outcome);
        }
    }

    private void touch(ReadOutcome.Read read, long expiresAtMillis) {
        Siblings found = read.siblings();
        Attempt attempt = request.options().attempt();
        EarlierAttempt earlier =
                attempt == null ? EarlierAttempt.NONE : EarlierAttempt.of(attempt, found);
        boolean isResend = attempt != null && attempt.isResend();
        long nowMillis = shard.expiryCutoffMillis();
        ReadOutcome.Read visible = read.visibleToClient(bucket, nowMillis, shard.storesReceipts());
        Siblings touched = found.touched(expiresAtMillis, nowMillis, isLastWriteWins(bucket));
        // A single value that cannot be touched in place is written again.
        Content content = visible.siblings().onlyContent(expiresAtMillis);
        Consumer<WriteOutcome> withOwnContext =
                outcome -> listener.accept(withClientsContext(outcome));
        if (attempt != null && attempt.isCancelledIn(found.context())) {
            listener.accept(new WriteOutcome.Rejected(Change.Cancelled.CANCELLED));
        } else if (earlier == EarlierAttempt.OTHER_WRITE) {
            listener.accept(new WriteOutcome.Rejected(Change.IdInUse.ID_IN_USE));
        } else if (earlier == EarlierAttempt.APPLIED) {
            store(toWrite(found), visible, withOwnContext);
        } else if (isResend && ResendRules.isUnsafe(shard, request.options(), found)) {
            listener.accept(ResendRules.UNSAFE);
        } else if (touched != null) {
            store(
                    toWrite(finish(touched, attempt)),
                    visible,
                    content != null ? listener : withOwnContext);
        } else if (content != null) {
            store(new KeyWrite.Store(content), visible, listener);
        } else if (attempt != null && isResend) {
            // An earlier attempt that arrives late must not touch the key's next value.
            WriteOutcome notTouched = new WriteOutcome.NotTouched(visible);
            store(
                    toWrite(found.withCancellation(attempt.cancellationFor(found.context()))),
                    visible,
                    outcome ->
                            listener.accept(
                                    outcome instanceof WriteOutcome.Written
                                            ? notTouched
                                            : outcome));
        } else {
            listener.accept(new WriteOutcome.NotTouched(visible));
        }
    }

    /** Records that the touch has taken effect, and cancels its earlier attempts. */
    private Siblings finish(Siblings touched, @Nullable Attempt attempt) {
        return attempt == null
                ? touched
                : touched.withCancellation(attempt.cancellationFor(touched.context()))
                        .withFinished(
                                touched.finished()
                                        .plus(
                                                List.of(attempt.fingerprint()),
                                                ResendRules.nowMillis(shard)));
    }

    private void store(KeyWrite action, ReadOutcome.Read read, Consumer<WriteOutcome> onOutcome) {
        write(
                request.withAction(action)
                        .withOptions(
                                request.options().withAttempt(null).withObserved(Observation.NONE))
                        .withContext(read.siblings().context(), read.latestWriteMillis()),
                read,
                onOutcome);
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
                        written.partialRead(),
                        request.options().observed())
                : outcome;
    }

    /**
     * Starts the write. Its listener keeps no reference to the values that were read, because the
     * read has ended, and they no longer count against the memory limit.
     */
    private void write(PutRequest write, ReadOutcome.Read read, Consumer<WriteOutcome> onOutcome) {
        PartialRead partialRead = read.partialRead();
        coordinator.put(
                write.withTimeout(remainingNanos()),
                rules.forWrite(quorum),
                outcome -> onOutcome.accept(outcome.after(partialRead)));
    }

    private long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }
}
