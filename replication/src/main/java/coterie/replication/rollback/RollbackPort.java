package coterie.replication.rollback;

import coterie.cluster.environment.Event;
import coterie.cluster.metadata.MemberDirectories.Registration;
import coterie.ring.NodeId;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** What the {@link RollbackGuard} needs from its node. */
public interface RollbackPort {

    /** All members except this node, sorted by name. */
    List<NodeId> otherMembers();

    /** Whether the member is being removed as dead, and so will never respond. */
    boolean isRemoved(NodeId member);

    /** The directory that the metadata names as this member's, if any. */
    @Nullable Registration registeredDirectory();

    /**
     * How far back this node may hold values whose tombstones it lacks, in milliseconds, or empty
     * if that is unknown. Hints and records that await a handover receive no tombstones, so the
     * directory counts as current only up to that long ago.
     */
    OptionalLong lagMillis();

    /** The wall time at which the request behind the oldest hint may have begun, if any. */
    OptionalLong oldestHintedRequestMillis();

    /** Called when {@link RollbackGuard#mayShareRecordsWith} has become true for a member. */
    void onSharingAllowed();

    /** Called when {@link RollbackGuard#isCheckComplete} has become true. */
    void onCheckComplete();

    void recordEvent(Event event);

    /** Called at most once. The node shares no records from then on. */
    void onRefused(Refusal refusal);

    /** The sum of the shards' durable commit numbers. Thread-safe. */
    long position();

    /**
     * The value of {@link #position} recovered from disk at start-up, or {@code Long.MAX_VALUE} if
     * it was lost with a shard's data.
     */
    long recoveredPosition();

    /**
     * Lets the shards reuse the incarnation ids that they had at shutdown, because no data was
     * lost.
     */
    void keepIncarnations();

    /**
     * Notifies the shards that they have lost data.
     *
     * @param onDurable runs on the guard's mailbox once all shards have durably recorded the loss
     */
    void onDataLossDetected(Runnable onDurable);
}
