package coterie.replication.strong.rollback;

import coterie.ring.NodeId;
import java.util.List;

/** What the {@link RollbackGuard} needs from its node. */
public interface RollbackPort {

    /** All members but this node, in the order of their names. */
    List<NodeId> otherMembers();

    /** Whether the member is being removed as dead, and so will never respond. */
    boolean isRemoved(NodeId member);

    /** The sum of the shards' durable commit numbers. From any thread. */
    long position();

    /** The position found on disk, or {@code Long.MAX_VALUE} if a shard is known to be empty. */
    long recoveredPosition();

    /** The shards may keep the incarnations with which they were shut down. */
    void keepIncarnations();

    /**
     * The shards have lost data.
     *
     * @param onDurable run on the mailbox once all of them have recorded that
     */
    void onDataLossDetected(Runnable onDurable);
}
