package coterie.server;

import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.shard.PeerListener;
import coterie.replication.transport.PeerStatus;
import coterie.replication.transport.PeerTransport;
import coterie.replication.transport.ShardLoop;
import coterie.replication.transport.message.Message;
import coterie.ring.Epoch;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Detects that this node is no longer a member, and notifies a listener once. It learns of the
 * removal from the metadata log or, if the node was offline at the time, from peers that reject its
 * connections.
 *
 * <p>Runs on the first event loop.
 */
final class RemovalWatcher implements PeerListener {

    /** How long a node that was given up answers why it serves no more. */
    static final Duration LAST_WORDS = Duration.ofSeconds(2);

    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** How long founders may take to let in one who has forgotten that they have founded. */
    private static final Duration INITIAL_MEMBERS_TIMEOUT = Duration.ofSeconds(3);

    private final Node node;
    private final PeerTransport transport;
    private final ReadinessGate gate;
    private final Consumer<RemovalNotice> listener;
    private final boolean bootstraps;
    private final ShardLoop loop;
    private ClusterMetadata known;
    private boolean isTurnedAway;
    private boolean isSaid;

    /**
     * @param metadataLog that has not started
     * @param bootstraps whether it founds a cluster with this start
     * @param gate closed when there is something to say
     * @param listener hears of it, on the first loop
     */
    RemovalWatcher(
            Node node,
            PeerTransport transport,
            MetadataLog metadataLog,
            boolean bootstraps,
            ReadinessGate gate,
            Consumer<RemovalNotice> listener) {
        this.node = node;
        this.transport = transport;
        this.bootstraps = bootstraps;
        this.gate = gate;
        this.listener = listener;
        this.loop = transport.shards().getFirst();
        this.known = node.agreed();
        metadataLog.follow(this::agreed);
    }

    /** The directory may know it already. */
    void start() {
        loop.mailbox().post(() -> agreed(known));
    }

    private void agreed(ClusterMetadata state) {
        NodeId self = node.self();
        if (state.membership().former().contains(self)) {
            boolean leaves = isLeaving(known.membership()) || isServingStandby();
            say(
                    leaves ? RemovalNotice.Kind.IN_ORDER : RemovalNotice.Kind.GIVEN_UP,
                    leaves
                            ? self + " has left the cluster and handed over its data"
                            : self
                                    + " is no longer a member of the cluster: it has left or was"
                                    + " removed, and its id cannot be reused");
        }
        known = state;
    }

    /** A standby has nothing to hand over, so it leaves in a single step. */
    private boolean isServingStandby() {
        return gate.isOpen() && known.membership().states().get(node.self()) == MemberState.STANDBY;
    }

    /** Whether this node hands over what it has, and is gone with the next epoch. */
    private boolean isLeaving(Membership membership) {
        PendingRingChange change = membership.undertaking();
        return change != null
                && change.step() == PendingRingChange.Step.SWITCH
                && !change.isCancelled()
                && change.change().departing().contains(node.self())
                && !change.change().givesUpDeparting();
    }

    @Override
    public void turnedAway(NodeId by, String detail) {
        node.peerListener().turnedAway(by, detail);
        loop.mailbox()
                .post(() -> {
                    if (!isTurnedAway) {
                        isTurnedAway = true;
                        judge(by + " says: " + detail);
                    }
                });
    }

    /** As long as anybody lets it in, the one that does not may be mistaken, or ahead. */
    private void judge(String words) {
        if (transport.peers().stream().anyMatch(PeerStatus::connected)) {
            loop.environment().after(PAUSE.toNanos(), () -> judge(words));
        } else {
            boolean inOrder = isLeaving(known.membership()) && hasHandedOver();
            say(inOrder ? RemovalNotice.Kind.IN_ORDER : RemovalNotice.Kind.GIVEN_UP, words);
        }
    }

    /**
     * The other members talk to another process of this node's name. This one is the second, since
     * it has never served.
     */
    void runsTwice(NodeId by, String detail) {
        loop.mailbox().post(() -> say(RemovalNotice.Kind.RUNS_TWICE, by + " says: " + detail));
    }

    private boolean hasHandedOver() {
        return node.transfers().stream()
                .allMatch(shard ->
                        shard.epoch().equals(known.membership().epoch())
                                && shard.handoversLeft() == 0);
    }

    /**
     * Whoever founds alone, or with others who are all gone by now, cannot be told by them that it
     * has done so before. So where it has just begun, and meets one who has got further with its
     * cluster, it believes that.
     */
    @Override
    public void ahead(NodeId stranger, Epoch epoch) {
        node.peerListener().ahead(stranger, epoch);
        if (bootstraps) {
            long timeout = transport.peers().isEmpty() ? 0 : INITIAL_MEMBERS_TIMEOUT.toNanos();
            loop.mailbox()
                    .post(() -> loop.environment().after(timeout, () -> believe(stranger, epoch)));
        }
    }

    private void believe(NodeId stranger, Epoch epoch) {
        boolean isLetIn = transport.peers().stream().anyMatch(PeerStatus::connected);
        if (!isLetIn && known.membership().epoch().equals(Epoch.FIRST)) {
            say(
                    RemovalNotice.Kind.FORGETFUL,
                    "the data directory of %1$s was empty, but its cluster is not new: %2$s"
                                    .formatted(node.self(), stranger)
                            + " is at epoch "
                            + epoch
                            + ". Start with an empty data directory, and --join with the peer"
                            + " address of "
                            + stranger);
        }
    }

    private void say(RemovalNotice.Kind kind, String words) {
        if (!isSaid) {
            isSaid = true;
            gate.close(words);
            RemovalNotice farewell = new RemovalNotice(kind, words);
            long timeout = kind == RemovalNotice.Kind.IN_ORDER ? 0 : LAST_WORDS.toNanos();
            loop.environment().after(timeout, () -> listener.accept(farewell));
        }
    }

    @Override
    public void received(NodeId from, Message message) {
        node.peerListener().received(from, message);
    }

    @Override
    public void connected(NodeId peer) {
        node.peerListener().connected(peer);
    }

    @Override
    public void disconnected(NodeId peer) {
        node.peerListener().disconnected(peer);
    }
}
