package coterie.replication;

import coterie.replication.agreed.AgreedState;
import coterie.replication.agreed.Command;
import coterie.replication.api.Failure;
import coterie.replication.cluster.Agreement;
import coterie.replication.cluster.AgreementView;
import coterie.replication.cluster.ClusterChanges;
import coterie.replication.cluster.Decision;
import coterie.replication.cluster.DiskRegistry;
import coterie.replication.cluster.RingDuties;
import coterie.replication.message.Consensus;
import coterie.replication.message.Gossip;
import coterie.replication.message.LeaseGrant;
import coterie.replication.message.NodeMessage;
import coterie.replication.message.Position;
import coterie.replication.message.Remember;
import coterie.replication.message.Remembered;
import coterie.replication.message.RingReport;
import coterie.replication.message.TransferStatus;
import coterie.replication.rollback.Memory;
import coterie.replication.rollback.RollbackGuard;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Witnesses;
import coterie.ring.NodeId;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The roles that a node has once, and not once for each shard: it watches the other members, takes
 * part in agreeing on the ring, does its duties in a change of it, and finds out whether its folder
 * is old.
 *
 * <p>They run on the first shard's mailbox. The methods may be called from any thread.
 */
final class NodeRoles {

    private final Shard first;
    private final OwnDisk disk;
    private final Reachability reachability;
    private final @Nullable Agreement agreement;
    private final @Nullable RingDuties duties;
    private final @Nullable RollbackGuard guard;

    /**
     * @param agreement by which the node learns and changes what was agreed on, or null where
     *     nothing ever changes
     * @param memory what the folder says of this node's lives, or null where it is never put back
     */
    NodeRoles(
            Node node, List<Shard> shards, @Nullable Agreement agreement, @Nullable Memory memory) {
        this.first = shards.getFirst();
        this.agreement = agreement;
        this.reachability = new Reachability(node, first, this::reachChanged);
        Environment environment = first.context().environment();
        this.disk = new OwnDisk(shards);
        OwnShards own = new OwnShards(node, shards, disk, agreement);
        this.duties =
                agreement == null
                        ? null
                        : new RingDuties(
                                node.self(),
                                agreement,
                                own,
                                environment,
                                first.context().settings().ring());
        this.guard =
                memory == null
                        ? null
                        : new RollbackGuard(
                                memory, environment, own, () -> node.topology().epoch());
    }

    /**
     * @param follower hears of all that is agreed on
     */
    void start(Consumer<AgreedState> follower) {
        first.post(reachability::start);
        if (agreement != null) {
            agreement.follow(follower);
        }
        tell(agreement, Agreement::start);
        tell(duties, RingDuties::start);
        tell(guard, RollbackGuard::start);
    }

    void received(NodeId from, NodeMessage message) {
        switch (message) {
            case Gossip gossip -> first.post(() -> reachability.received(from, gossip));
            case Consensus consensus -> {
                if (knowsItsAge() || !consensus.message().asksForVote()) {
                    tell(agreement, role -> role.received(from, consensus.message()));
                }
            }
            case RingReport report -> tell(duties, role -> role.received(from, report));
            case LeaseGrant grant -> tell(duties, role -> role.received(from, grant));
            case Remember request -> tell(guard, role -> role.received(from, request));
            case Position report -> tell(guard, role -> role.received(from, report));
            case Remembered answer -> tell(guard, role -> role.received(from, answer));
        }
    }

    void connected(NodeId peer) {
        first.post(() -> reachability.connected(peer));
        tell(guard, role -> role.connected(peer));
        tell(agreement, role -> role.connected(peer));
    }

    void disconnected(NodeId peer) {
        first.post(() -> reachability.disconnected(peer));
        tell(guard, role -> role.disconnected(peer));
    }

    /** The node has adopted new cluster metadata. */
    void metadataChanged() {
        tell(guard, RollbackGuard::metadataChanged);
    }

    private void reachChanged() {
        tell(duties, RingDuties::reachChanged);
    }

    private <R> void tell(@Nullable R role, Consumer<R> task) {
        if (role != null) {
            first.post(() -> task.accept(role));
        }
    }

    /** Has a command agreed on; see {@link ClusterChanges#propose}. */
    void propose(Command command, long timeoutNanos, Consumer<Decision> listener) {
        if (agreement == null) {
            first.post(() -> listener.accept(new Decision.NotAgreed("nothing changes here")));
        } else {
            tell(agreement, role -> role.propose(command, timeoutNanos, listener));
        }
    }

    /** Looks for the disk's id; see {@link OwnDisk#find}. */
    void findDisk(DiskRegistry registry) {
        first.post(() -> disk.find(registry));
    }

    void findDiskAgain() {
        first.post(disk::findAgain);
    }

    /** Has the cluster begin with strong keys, or says why it cannot. */
    void wantStrongKeys(Runnable begun, Consumer<? super Failure> refused) {
        first.post(() -> {
            if (disk.wantStrongKeys()) {
                begun.run();
            } else {
                refused.accept(
                        new Failure.NotReady(
                                "strong keys are available once every member runs a version that supports them"));
            }
        });
    }

    AgreementView agreement() {
        return agreement == null ? AgreementView.NOBODY : agreement.view();
    }

    /** Asks the member for what was agreed on and is not known here. */
    void fetchRing(NodeId from) {
        tell(agreement, role -> role.catchUp(from));
    }

    Reachability reachability() {
        return reachability;
    }

    /** Whether the node may answer strict requests by its ring at this time of the first shard. */
    boolean mayServeStrict(long nowNanos) {
        return duties == null || duties.mayServeStrict(nowNanos);
    }

    /** Whether the node has a lease on the ring, or is none that needs one. */
    boolean hasLease(long nowNanos) {
        return duties == null || duties.hasLease(nowNanos);
    }

    /** How far all members are with the change of the ring, as the one that leads told last. */
    @Nullable TransferStatus progress() {
        return duties == null ? null : duties.progress();
    }

    long silentNanos(NodeId member) {
        return duties == null || reachability.isReachable(member) ? 0 : duties.silentNanos(member);
    }

    /** Whether the node has found out that its folder is as new as its last life, or mended it. */
    boolean knowsItsAge() {
        return guard == null || guard.isSettled();
    }

    boolean isVouchedFor() {
        return guard == null || guard.isVouchedFor();
    }

    @Nullable Witnesses witnesses() {
        return guard;
    }

    List<NodeId> awaitedMembers() {
        return guard == null ? List.of() : guard.awaited();
    }

    void trustDirectory() {
        tell(guard, RollbackGuard::trust);
    }

    boolean mayUseNewestFormat(List<NodeId> dead) {
        return agreement == null || agreement.mayUseNewestFormat(dead);
    }
}
