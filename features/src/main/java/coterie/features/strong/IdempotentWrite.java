package coterie.features.strong;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Modification;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.RequestId;
import coterie.cluster.register.Version;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.Proposal;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import java.nio.ByteBuffer;
import java.util.Map;

/**
 * Executes a write that has a request id at most once. The result of each such write is stored as a
 * receipt. If some of the register's receipts have been archived, the archive is searched for this
 * id first. The write is then proposed on the condition that no more receipts were archived in the
 * meantime.
 */
final class IdempotentWrite {

    /** The pause before a retry when the register cannot hold another receipt. */
    private static final long PAUSE_NANOS = 5_000_000L;

    private final ShardContext shard;
    private final Proposers proposers;
    private final ReceiptArchive archive;
    private final StrongRequest request;
    private final StrongRequest.Change change;
    private final RequestId id;
    private final long deadline;
    private final KeyProposer.Listener listener;
    private boolean mayHaveBeenApplied;

    IdempotentWrite(
            ShardContext shard,
            Proposers proposers,
            ReceiptArchive archive,
            StrongRequest request,
            StrongRequest.Change change,
            KeyProposer.Listener listener) {
        this.shard = shard;
        this.proposers = proposers;
        this.archive = archive;
        this.request = request;
        this.change = change;
        this.id = idOf(request.key(), change);
        this.deadline = shard.environment().nanos() + request.timeoutNanos();
        this.listener = listener;
    }

    private static RequestId idOf(Key key, StrongRequest.Change change) {
        ByteBuffer idHash = RequestId.hash(key.bucket() + "/" + change.requestId(), key.bytes());
        String condition =
                switch (change.condition()) {
                    case Condition.Always _ -> "";
                    case Condition.Absent _ -> "*";
                    case Condition.Unchanged(Version version) -> version.toString();
                };
        String expiry =
                (change.expiryAsSent().isEmpty() ? "" : " " + change.expiryAsSent())
                        + textOf(change.modification());
        ByteBuffer digest =
                change.value() instanceof Content content
                        ? RequestId.hash(
                                condition + expiry + "/" + content.contentType(), content.bytes())
                        : RequestId.hash(condition, new byte[0]);
        return new RequestId(idHash.getLong(), idHash.getLong(), digest.getLong());
    }

    /** Stored receipts have the digest of this text, so it must not change between releases. */
    private static String textOf(Modification modification) {
        return switch (modification) {
            case Modification.Simple.REPLACE -> "";
            case Modification.Simple.KEEP_EXPIRY -> " EXPIRY";
            case Modification.Simple.TOUCH -> " CONTENT";
            case Increment(long amount, long minimum, long maximum) ->
                    " " + amount + " " + minimum + " " + maximum;
        };
    }

    void start() {
        propose(Ballot.NONE);
    }

    private long remainingNanos() {
        return Math.max(0, deadline - shard.environment().nanos());
    }

    private void propose(Ballot checkedUpTo) {
        RegisterOperation write =
                new RegisterOperation.Write(
                        proposers.nextVersion(),
                        change.condition(),
                        change.value(),
                        request.fencingToken(),
                        new RegisterOperation.Idempotency(id, checkedUpTo),
                        change.modification());
        proposers.propose(request.key(), write, remainingNanos(), this::onResult);
    }

    private void onResult(RegisterResult outcome, Map<NodeId, ReplicaState> states) {
        mayHaveBeenApplied |= outcome instanceof RegisterResult.Unknown;
        if (outcome instanceof RegisterResult.CheckArchive(Receipts receipts)
                && remainingNanos() > 0) {
            archive.archiveIfNeeded(request.key(), receipts);
            shard.environment()
                    .schedule(
                            receipts.isFull() ? Math.min(PAUSE_NANOS, remainingNanos()) : 0,
                            () -> checkArchive(receipts));
        } else if (outcome instanceof RegisterResult.Unknown && remainingNanos() > 0) {
            shard.environment().schedule(0, this::start);
        } else {
            boolean isInconclusive =
                    outcome instanceof RegisterResult.NotDone
                            || outcome instanceof RegisterResult.NoClusterTime
                            || outcome instanceof RegisterResult.CheckArchive;
            listener.onResult(
                    isInconclusive && mayHaveBeenApplied ? RegisterResult.Unknown.UNKNOWN : outcome,
                    states);
        }
    }

    private void checkArchive(Receipts receipts) {
        Key archiveKey = archive.archiveKeyOf(request.key(), id);
        RegisterOperation read = new RegisterOperation.Read(null);
        KeyProposer.Listener onArchiveRead =
                (outcome, states) -> {
                    RegisterResult earlierResult =
                            outcome instanceof RegisterResult.Found(RegisterState state)
                                    ? state.receipts().resultOf(id)
                                    : outcome;
                    if (earlierResult == null) {
                        propose(receipts.latestBallot());
                    } else {
                        onResult(earlierResult, states);
                    }
                };
        proposers
                .newQuorumRead(
                        archiveKey,
                        new Proposal(read, outcome -> onArchiveRead.onResult(outcome, Map.of())),
                        remainingNanos(),
                        null,
                        () -> proposers.propose(archiveKey, read, remainingNanos(), onArchiveRead))
                .start();
    }
}
