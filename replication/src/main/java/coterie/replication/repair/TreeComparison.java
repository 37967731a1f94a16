package coterie.replication.repair;

import coterie.replication.shard.Operation;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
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

    /** The most requests to the peer that wait for an answer. */
    static final int MAX_IN_FLIGHT = 16;

    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final CommonRecords common;
    private final BooleanSupplier mayDescend;
    private final Deque<Node> unasked = new ArrayDeque<>();
    private final long askedAtNanos;
    private TreeShape shape;
    private DifferingLeaves leaves = new DifferingLeaves(0);
    private boolean isOutgrown;
    private int inFlight;
    private long commit;

    /**
     * @param mayDescend is asked where the roots differ; if it says no, the comparison ends
     * @param listener hears of any other end
     */
    TreeComparison(
            RepairContext repair,
            CommonRecords common,
            BooleanSupplier mayDescend,
            Consumer<Result> listener) {
        super(repair.shard(), TIMEOUT_NANOS, listener);
        this.common = common;
        this.mayDescend = mayDescend;
        this.shape = repair.treeShape();
        this.askedAtNanos = shard().environment().nanos();
    }

    /** The result of the comparison. */
    sealed interface Result {}

    /**
     * The trees were compared. Whatever this shard had stored by a commit, and whatever the peer
     * held when it was asked, both have, but for what stands under the leaves that differ.
     *
     * @param commit the number of this shard's commit after which its root was looked at
     * @param askedAtNanos when that was
     * @param leaves those that differ
     * @param isOutgrown whether this shard's leaves are to be split
     */
    record Compared(long commit, long askedAtNanos, DifferingLeaves leaves, boolean isOutgrown)
            implements Result {

        boolean isEqual() {
            return leaves.isEmpty();
        }
    }

    /** This shard's own trees of the partition are to be rebuilt first. */
    enum Untrusted implements Result {
        UNTRUSTED
    }

    /** The comparison was aborted. */
    record Broken(RepairSession.Ending ending) implements Result {}

    void start() {
        armDeadline();
        unasked.add(new Node(0, 0));
        askOn();
    }

    private void askOn() {
        while (!hasEnded() && inFlight < MAX_IN_FLIGHT && !unasked.isEmpty()) {
            Node node = unasked.remove();
            // Added levels only narrow the listing, so they are skipped rather than time out.
            if (node.level >= shape.baseDepth()
                    && shard().environment().nanos() - askedAtNanos > TIMEOUT_NANOS / 2) {
                node.differs();
            } else {
                inFlight++;
                node.ask();
            }
        }
        if (!hasEnded() && inFlight == 0) {
            finish(new Compared(commit, askedAtNanos, leaves, isOutgrown));
        }
    }

    /** A tree node that is compared on both sides. */
    private final class Node {
        private final int level;
        private final int index;
        private List<VersionDigest> children = List.of();

        Node(int level, int index) {
            this.level = level;
            this.index = index;
        }

        void differs() {
            int width = shape.leaves() / shape.width(level);
            leaves.differ(index * width, (index + 1) * width);
        }

        void ask() {
            PartitionId partition = common.partition();
            shard().engine()
                    .tree(
                            new TreeQuery(partition, common.minCopies(), level, index),
                            this::askPeer);
        }

        private void askPeer(@Nullable TreeView view) {
            if (view == null) {
                finish(new Broken(RepairSession.Ending.of(PeerReply.Reason.OVERLOADED)));
            }
            if (view == null || hasEnded()) {
                return;
            }
            children = view.children();
            if (level == 0) {
                commit = view.commit();
                shape = shape.withSplits(view.splits());
                leaves = new DifferingLeaves(view.splits());
                isOutgrown = view.isOutgrown();
            }
            if (!view.trusted() || view.splits() != shape.splits()) {
                finish(Untrusted.UNTRUSTED);
            } else {
                call(
                        common.peer(),
                        this::request,
                        this::answered,
                        failure -> finish(new Broken(RepairSession.Ending.of(failure))));
            }
        }

        private RepairRequest.TreeNode request(long id) {
            return new RepairRequest.TreeNode(
                    id, shard().epoch(), common.partition(), common.minCopies(), level, index);
        }

        private void answered(RepairReply.TreeDigests digests) {
            if (!digests.trusted()) {
                finish(new Broken(RepairSession.Ending.NOT_COMPARABLE));
            } else if (level >= shape.baseDepth() && digests.children().isEmpty()) {
                inFlight--;
                differs(); // the peer has split its leaves less often
                askOn();
            } else if (!addsUp(digests)) {
                finish(new Broken(RepairSession.Ending.GARBAGE));
            } else if (level == 0
                    && !digests.children().equals(children)
                    && !mayDescend.getAsBoolean()) {
                end();
            } else {
                inFlight--;
                descend(digests.children());
                askOn();
            }
        }

        private boolean addsUp(RepairReply.TreeDigests digests) {
            if (digests.children().size() != children.size()) {
                return false;
            }
            VersionDigest sum =
                    digests.children().stream().reduce(VersionDigest.NONE, VersionDigest::plus);
            return sum.equals(digests.own());
        }

        private void descend(List<VersionDigest> peers) {
            int width = shape.leaves() / shape.width(level + 1);
            for (int i = 0; i < peers.size(); i++) {
                int child = index * peers.size() + i;
                if (peers.get(i).equals(children.get(i))) {
                    if (!peers.get(i).isNone()) {
                        leaves.areEqual(child * width, (child + 1) * width);
                    }
                } else if (level + 1 == shape.depth()) {
                    leaves.differ(child, child + 1);
                } else {
                    unasked.add(new Node(level + 1, child));
                }
            }
        }
    }

    @Override
    protected void expired() {
        finish(new Broken(RepairSession.Ending.TIMED_OUT));
    }
}
