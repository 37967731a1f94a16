package coterie.replication.repair;

import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Operation;
import coterie.ring.PartitionId;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leaves in which two replicas' Merkle trees differ. It compares the roots, and descends
 * level by level into differing nodes. Its cost depends only on the differences.
 */
final class TreeComparison extends Operation<TreeComparison.Result> {

    /** The maximum number of outstanding requests to the peer. */
    static final int MAX_IN_FLIGHT = 16;

    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final CommonRecords commonRecords;
    private final BooleanSupplier mayDescend;
    private final Deque<Node> queuedNodes = new ArrayDeque<>();
    private final long startedAtNanos;
    private TreeShape shape;
    private DifferingLeaves leaves = new DifferingLeaves(0);
    private boolean needsLeafSplit;
    private int inFlight;
    private long commit;

    /**
     * @param mayDescend is consulted if the roots differ; if it returns false, the comparison ends
     *     without calling the listener
     */
    TreeComparison(
            RepairContext repairContext,
            CommonRecords commonRecords,
            BooleanSupplier mayDescend,
            Consumer<Result> listener) {
        super(repairContext.shard(), TIMEOUT_NANOS, listener);
        this.commonRecords = commonRecords;
        this.mayDescend = mayDescend;
        this.shape = repairContext.treeShape();
        this.startedAtNanos = shard().environment().nanos();
    }

    sealed interface Result {}

    /**
     * The comparison succeeded. Outside the differing leaves, both replicas hold everything that
     * this shard had stored up to {@code commit}, and that the peer held at {@code startedAtNanos}.
     *
     * @param commit this shard's latest commit when its root was read
     * @param leaves the leaves that differ
     * @param needsLeafSplit whether this shard's leaves hold so many records that they should be
     *     split
     */
    record Compared(
            long commit, long startedAtNanos, DifferingLeaves leaves, boolean needsLeafSplit)
            implements Result {

        boolean isEqual() {
            return leaves.isEmpty();
        }
    }

    /** The local trees of the partition must be rebuilt before they can be compared. */
    enum LocalTreeUntrusted implements Result {
        UNTRUSTED
    }

    record Aborted(RepairSession.Outcome outcome) implements Result {}

    void start() {
        armDeadline();
        queuedNodes.add(new Node(0, 0, VersionDigest.NONE));
        compareQueuedNodes();
    }

    private void compareQueuedNodes() {
        while (!hasEnded() && inFlight < MAX_IN_FLIGHT && !queuedNodes.isEmpty()) {
            Node node = queuedNodes.remove();
            // Levels below the base depth only narrow the key listing, so they are skipped when
            // time is short.
            if (node.level >= shape.baseDepth()
                    && shard().environment().nanos() - startedAtNanos > TIMEOUT_NANOS / 2) {
                node.markLeavesDiffering();
            } else {
                inFlight++;
                node.compare();
            }
        }
        if (!hasEnded() && inFlight == 0) {
            finish(new Compared(commit, startedAtNanos, leaves, needsLeafSplit));
        }
    }

    /** A tree node that is compared on both sides. */
    private final class Node {
        private final int level;
        private final int index;
        private final VersionDigest difference;
        private List<VersionDigest> localChildren = List.of();

        Node(int level, int index, VersionDigest difference) {
            this.difference = difference;
            this.level = level;
            this.index = index;
        }

        void markLeavesDiffering() {
            int width = shape.leafCount() / shape.width(level);
            leaves.markDiffering(index * width, (index + 1) * width, difference);
        }

        void compare() {
            PartitionId partition = commonRecords.partition();
            shard().engine()
                    .readTreeNode(
                            new TreeQuery(partition, commonRecords.minReplicaCount(), level, index),
                            this::onLocalDigests);
        }

        private void onLocalDigests(@Nullable TreeView view) {
            if (view == null) {
                finish(new Aborted(RepairSession.Outcome.of(PeerReply.Reason.OVERLOADED)));
            }
            if (view == null || hasEnded()) {
                return;
            }
            localChildren = view.children();
            if (level == 0) {
                commit = view.commit();
                shape = shape.withSplits(view.splits());
                leaves = new DifferingLeaves(view.splits(), view.hasSegments());
                needsLeafSplit = view.needsSplit();
            }
            if (!view.trusted() || view.splits() != shape.splits()) {
                finish(LocalTreeUntrusted.UNTRUSTED);
            } else {
                call(
                        commonRecords.peer(),
                        this::request,
                        this::onPeerDigests,
                        failure -> finish(new Aborted(RepairSession.Outcome.of(failure))));
            }
        }

        private RepairRequest.TreeNode request(long id) {
            return new RepairRequest.TreeNode(
                    id,
                    shard().epoch(),
                    commonRecords.partition(),
                    commonRecords.minReplicaCount(),
                    level,
                    index);
        }

        private void onPeerDigests(RepairReply.TreeDigests digests) {
            if (!digests.trusted()) {
                finish(new Aborted(RepairSession.Outcome.NOT_COMPARABLE));
            } else if (level >= shape.baseDepth() && digests.children().isEmpty()) {
                inFlight--;
                markLeavesDiffering(); // the peer's tree is shallower
                compareQueuedNodes();
            } else if (!isConsistent(digests)) {
                finish(new Aborted(RepairSession.Outcome.INVALID_REPLY));
            } else if (level == 0
                    && !digests.children().equals(localChildren)
                    && !mayDescend.getAsBoolean()) {
                endWithoutResult();
            } else {
                inFlight--;
                descend(digests.children());
                compareQueuedNodes();
            }
        }

        private boolean isConsistent(RepairReply.TreeDigests digests) {
            if (digests.children().size() != localChildren.size()) {
                return false;
            }
            VersionDigest sum =
                    digests.children().stream().reduce(VersionDigest.NONE, VersionDigest::plus);
            return sum.equals(digests.digest());
        }

        private void descend(List<VersionDigest> peerChildren) {
            int width = shape.leafCount() / shape.width(level + 1);
            for (int i = 0; i < peerChildren.size(); i++) {
                int child = index * peerChildren.size() + i;
                VersionDigest childDifference = localChildren.get(i).minus(peerChildren.get(i));
                if (childDifference.isNone()) {
                    if (!peerChildren.get(i).isNone()) {
                        leaves.markEqual(child * width, (child + 1) * width);
                    }
                } else if (level + 1 == shape.depth()) {
                    leaves.markDiffering(child, child + 1, childDifference);
                } else {
                    queuedNodes.add(new Node(level + 1, child, childDifference));
                }
            }
        }
    }

    @Override
    protected void onDeadline() {
        finish(new Aborted(RepairSession.Outcome.TIMED_OUT));
    }
}
