package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.shard.Claim;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.Target;
import coterie.storage.map.MapUpdate;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.EarlierAttempt;
import coterie.storage.update.HybridClock;
import coterie.storage.update.Merge;
import coterie.storage.update.RemovalPolicy;
import coterie.storage.update.Update;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Value;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * This node's attempt to coordinate a write. It turns the request into an update of the local
 * storage, which a {@link WriteOperation} applies and replicates.
 *
 * <p>This replica may have missed writes. If the update depends on them, the key is read first.
 * {@link MapSteps} decides that for the update of a map.
 */
final class WriteAttempt {
    static final Failure DAMAGED =
            new Failure.NotReady("the replica may have lost the map to corruption");

    private final Coordinator coordinator;
    private final ShardContext shard;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final Target self;
    private final long storageTimeoutNanos;
    private final Listener listener;
    private final BucketProperties bucket;
    private final long deadline;

    /** The result of the preceding read, or null if there was none. */
    private @Nullable Siblings readSiblings;

    /** The read that has decided which entries of a map are removed, or null. */
    private ReadOutcome.@Nullable Read removalRead;

    /** Whether the latest read from a majority has reached all the replicas that it needs. */
    private boolean isReadComplete;

    interface Listener {
        /**
         * Called once.
         *
         * @param outcome null if the write was withdrawn, because the storage was late
         */
        void onEnded(@Nullable WriteOutcome outcome);
    }

    /**
     * @param self this node, as a primary or as the fallback for one
     * @param storageTimeoutNanos how long the storage may take to apply the write, or 0 for no
     *     limit
     */
    WriteAttempt(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            Target self,
            long storageTimeoutNanos,
            Listener listener) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request;
        this.quorum = quorum;
        this.self = self;
        this.storageTimeoutNanos = storageTimeoutNanos;
        this.listener = listener;
        this.bucket = shard.rings().bucketProperties(request.key().bucket());
        this.deadline = shard.environment().nanos() + request.timeoutNanos();
    }

    void start() {
        switch (request.action()) {
            case KeyWrite.Store(Value value) -> unlessRepeated(() -> store(value));
            case KeyWrite.UpdateMap(MapUpdate update) ->
                    new MapSteps(this, shard, request, quorum, update).start();
            case KeyWrite.Restore restore -> restore(restore);
            case KeyWrite.StoreTouched(Siblings siblings) -> touch(siblings);
            case KeyWrite.StoreTouchedDelta(SiblingsDelta delta) -> touch(delta);
            case KeyWrite.Touch _ -> throw new IllegalArgumentException("a touch must read first");
        }
    }

    private void touch(Siblings touched) {
        newOperation().start(new Merge.Touch(toRecord(touched)), touched);
    }

    /**
     * Applies a touch that was sent without its values. The values come from this replica's record,
     * or from another quorum read if this replica lacks them.
     */
    private void touch(SiblingsDelta delta) {
        if (readSiblings != null) {
            Siblings touched = delta.fillInOmittedValues(readSiblings);
            if (touched == null) {
                listener.onEnded(new Failure.NotReady("the touched values could not be read"));
            } else {
                touch(touched);
            }
            return;
        }
        shard.engine()
                .read(
                        request.key(),
                        local -> {
                            Siblings touched = delta.fillInOmittedValues(local.siblings());
                            if (touched == null) {
                                read(
                                        request.context(),
                                        rules().forPrecedingRead(quorum, request.options().r()),
                                        read -> {
                                            readSiblings = read.siblings();
                                            start();
                                        });
                            } else {
                                touch(touched);
                            }
                        });
    }

    /**
     * Prepares a resend, which must first merge what a majority has. The update then finds any
     * earlier attempt that another client can have read, unless the key has forgotten it.
     */
    private void unlessRepeated(Runnable write) {
        Attempt attempt = request.options().attempt();
        if (attempt == null || !attempt.isResend() || !attempt.hasDigest()) {
            write.run();
        } else if (readSiblings == null && self.isPrimary()) {
            readMajority(ReadPurpose.MERGE, needsMajority(), this::restartWith);
        } else {
            Siblings found = Objects.requireNonNullElse(readSiblings, Siblings.NONE);
            boolean isInDoubt =
                    (attempt.overwrites() && !isReadComplete)
                            || ResendRules.isUnsafe(shard, request.options(), found);
            if (isInDoubt && EarlierAttempt.of(attempt, found) == EarlierAttempt.NONE) {
                listener.onEnded(ResendRules.UNSAFE);
            } else {
                write.run();
            }
        }
    }

    /**
     * A first attempt without a context creates a key, but may be late. An unverified replica does
     * not know whether the key has been lost meanwhile, so it asks the others.
     */
    private void store(Value value) {
        Attempt attempt = request.options().attempt();
        if (attempt != null
                && !attempt.overwrites()
                && request.context() == null
                && readSiblings == null
                && self.isPrimary()
                && claim() == Claim.UNVERIFIED) {
            readMajority(ReadPurpose.FIND_LOSS, false, _ -> ifStillPrimary(() -> put(value)));
        } else {
            put(value);
        }
    }

    Claim claim() {
        Key key = request.key();
        return shard.trust()
                .evidenceFor(shard.rings().partitionOf(key), key.bucket(), quorum.n(), 1)
                .claim();
    }

    /**
     * Stores a value. In a last-write-wins bucket, a fallback first reads all its hints for the
     * key, because the latest value, which this write must follow, may be in a hint for another
     * primary.
     */
    private void put(Value value) {
        WriteOperation operation = newOperation();
        if (isLastWriteWins() && !self.isPrimary()) {
            shard.engine()
                    .readWithHints(
                            request.key(),
                            hints ->
                                    operation.start(
                                            toWrite(value, hints.siblings()), Siblings.NONE));
            return;
        }
        replace(operation, toWrite(value, Siblings.NONE));
    }

    /** Starts a write of the whole key, after merging what was read for it. */
    private void replace(WriteOperation operation, Update write) {
        if (readSiblings != null) {
            shard.engine().update(request.key(), new Merge(toRecord(readSiblings), false), _ -> {});
        }
        operation.onMismatch(this::readMissedWrites).start(write, Siblings.NONE);
    }

    /** After a lost record, the write continues only if another replica still has the key. */
    private void readMissedWrites(Change.VersionMismatch mismatch) {
        if (mismatch != Change.VersionMismatch.LOST_RECORD) {
            readMajority(ReadPurpose.REPLACE, needsMajority(), this::restartWith);
        } else if (request.action().isDelete()) {
            catchUp();
        } else {
            readMajority(ReadPurpose.FIND_LOSS, false, this::restartWith);
        }
    }

    private RemovalPolicy removalPolicy() {
        return new RemovalPolicy(readSiblings == null && self.isPrimary());
    }

    /**
     * @param hinted values to replace in addition to those in the record being written
     */
    private CoordinatedWrite toWrite(Value value, Siblings hinted) {
        CausalContext context = request.context();
        if (!hinted.context().isEmpty()) {
            context = context == null ? hinted.context() : hinted.context().join(context);
        }
        long millis = shard.environment().wallMillis();
        if (isLastWriteWins()) {
            millis = coordinator.clock().minTimestamp(millis, request.latestWriteMillis());
            Sibling latest = hinted.lastWritten();
            if (latest != null) {
                millis = Math.max(millis, HybridClock.after(latest.writtenAtMillis()));
            }
        }
        return new CoordinatedWrite(
                context,
                value,
                millis,
                quorum.maxReplicaCount(),
                shard.settings().siblingLimits(),
                isLastWriteWins(),
                coordinator.prunedEntries().forKey(request.key()),
                shard.clusterClock().millis(),
                request.options().overwrites(),
                request.options().attempt(),
                removalPolicy(),
                request.options().observed(),
                request.options().keepsExpiry());
    }

    /** Replaces the key's values. A map needs cluster time for its expiry and its request ids. */
    private void restore(KeyWrite.Restore restore) {
        boolean isMap = restore.values().stream().anyMatch(Value::isMapEntry);
        if (isMap && lacksClusterTime()) {
            listener.onEnded(Failure.NotReady.NO_CLUSTER_TIME);
            return;
        }
        CoordinatedWrite.Restore write =
                new CoordinatedWrite.Restore(
                        restore.values(),
                        restore.mapExpiresAtMillis(),
                        Objects.requireNonNullElse(request.context(), CausalContext.EMPTY),
                        coordinator.prunedEntries().forKey(request.key()),
                        isMap
                                ? shard.clusterClock().upperBoundMillis()
                                : shard.environment().wallMillis(),
                        quorum.maxReplicaCount(),
                        shard.clusterClock().millis(),
                        removalPolicy());
        replace(newOperation(), write);
    }

    /**
     * Reports the outcome, or retries after a type conflict. This replica may have rejected the
     * write because of a map or value whose deletion it has missed, so it reads the key from the
     * other replicas and tries once more.
     */
    private void onOutcome(WriteOutcome outcome) {
        boolean mayBeOutdated =
                readSiblings == null
                        && self.isPrimary()
                        && outcome instanceof WriteOutcome.Rejected(Change.WrongType _);
        if (mayBeOutdated && request.action() instanceof KeyWrite.UpdateMap) {
            catchUp();
        } else if (mayBeOutdated
                && request.action() instanceof KeyWrite.Store
                && request.context() != null) {
            read();
        } else {
            listener.onEnded(removalRead == null ? outcome : removalRead.qualify(outcome));
        }
    }

    /** Reads as a client would, and fails without R replies. */
    void read() {
        read(
                request.context(),
                rules().forPrecedingRead(quorum, rules().defaultR(quorum)),
                read -> restartWith(read.siblings()));
    }

    /** Reads the entries that a map update removes. If the read is partial, so is the write. */
    void readForRemovals(QuorumSpec readQuorum) {
        read(
                null,
                readQuorum,
                read -> {
                    removalRead = read;
                    restartWith(read.siblings());
                });
    }

    private void read(
            @Nullable CausalContext context,
            QuorumSpec readQuorum,
            Consumer<ReadOutcome.Read> next) {
        coordinator.read(
                request.precedingRead(context, quorum, remainingNanos()),
                readQuorum,
                ReadPurpose.RETURN,
                onSuccess(next));
    }

    void catchUp() {
        if (readSiblings != null) {
            listener.onEnded(DAMAGED);
            return;
        }
        readMajority(ReadPurpose.MERGE, needsMajority(), this::restartWith);
    }

    boolean needsMajority() {
        return quorum.resolve(rules().memberCount()).isStrictMajority();
    }

    /**
     * Reads the key from a majority. If fewer replicas reply, the write fails only if it needs a
     * majority itself. Otherwise it continues with what was found.
     */
    void readMajority(ReadPurpose purpose, boolean needsMajority, Consumer<Siblings> next) {
        readMajority(purpose, null, needsMajority, next);
    }

    void readMajority(
            ReadPurpose purpose,
            @Nullable EntrySelection selection,
            boolean needsMajority,
            Consumer<Siblings> next) {
        long timeoutNanos =
                needsMajority ? remainingNanos() : PeerMonitor.fallbackDelayNanos(remainingNanos());
        new ReadOperation(
                        shard,
                        coordinator.replica(),
                        request.precedingRead(null, quorum, timeoutNanos),
                        rules().forPrecedingRead(quorum, ReplicaCount.Symbolic.QUORUM),
                        purpose,
                        onSuccess(read -> {
                            isReadComplete = !read.isPartial();
                            if (needsMajority && read.partialRead() == PartialRead.NO_QUORUM) {
                                listener.onEnded(read.shortfall());
                            } else {
                                next.accept(read.siblings());
                            }
                        }))
                .selecting(selection)
                .start();
    }

    private Consumer<ReadOutcome> onSuccess(Consumer<ReadOutcome.Read> next) {
        return outcome -> {
            switch (outcome) {
                case ReadOutcome.Read read -> next.accept(read);
                case Failure failure -> listener.onEnded(failure);
            }
        };
    }

    void restartWith(Siblings siblings) {
        readSiblings = siblings;
        ifStillPrimary(this::start);
    }

    void ifStillPrimary(Runnable next) {
        if (coordinator.isPrimary(request.key(), quorum)) {
            next.run();
        } else {
            listener.onEnded(new Failure.NotReady("the ring has changed"));
        }
    }

    WriteOperation newOperation() {
        return new WriteOperation(
                        coordinator,
                        request.withTimeout(remainingNanos()),
                        self,
                        quorum,
                        isLastWriteWins(),
                        this::onOutcome)
                .prepare(storageTimeoutNanos, () -> listener.onEnded(null));
    }

    void fail(Failure failure) {
        listener.onEnded(failure);
    }

    @Nullable Siblings readSiblings() {
        return readSiblings;
    }

    BucketProperties bucket() {
        return bucket;
    }

    QuorumRules rules() {
        return QuorumRules.of(shard, bucket, quorum.kind(), null);
    }

    private ReplicatedRecord toRecord(Siblings siblings) {
        return new ReplicatedRecord(siblings, quorum.maxReplicaCount());
    }

    private boolean isLastWriteWins() {
        return bucket.conflict() == BucketProperties.Conflict.LAST_WRITE_WINS
                && !(request.action() instanceof KeyWrite.UpdateMap);
    }

    boolean lacksClusterTime() {
        return shard.clusterClock().trustedMillisOrRequestGrant() == Value.NO_TIME;
    }

    private long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }
}
