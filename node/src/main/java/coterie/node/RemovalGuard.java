package coterie.node;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.StartupProposals;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.DirectoryId;
import coterie.replication.rollback.PurgeWatermark;
import coterie.replication.rollback.Refusal;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import java.time.Instant;
import java.util.HexFormat;

/**
 * Stops a node that is no longer a member, because it was removed or another data directory has
 * taken its place, or whose directory is outdated. It stands between the transport and the node,
 * and learns of the removal from the metadata log, or from a peer that rejects a connection.
 *
 * <p>One rejection is enough: a peer acts only on committed metadata, and a removal is final. That
 * other peers still accept this node proves nothing, because they may have been removed with it.
 * Such nodes could form quorums of their own, so this one also stops responding to its peers.
 *
 * <p>Runs on the first shard's mailbox. Its methods may be called from any thread.
 */
public final class RemovalGuard implements PeerListener {

    /** The process that runs the node. */
    public interface Host {

        /** Whether the node accepts client requests. */
        boolean isServing();

        /** Rejects all further client requests. */
        void stopServing(String reason);

        /** Stores that a peer has reported the removal, which the metadata log will not record. */
        void storeRemoval();

        /** Like {@link #storeRemoval}, if another data directory has taken this one's place. */
        default void storeReplacement() {
            storeRemoval();
        }

        /** The directory could bring deleted keys back. Its next start is checked again. */
        void onMissedPurge();

        /** Whether an earlier process has called {@link #storeRemoval}. */
        boolean isRemovalStored();

        /**
         * Ends the process. Called once.
         *
         * @param isGraceful whether the node has handed over its data
         */
        void exit(boolean isGraceful, String reason);
    }

    /** How long a removed node keeps running, to tell clients why it rejects their requests. */
    public static final long EXIT_DELAY_NANOS = 2_000_000_000L;

    private static final String RECOVERY_ADVICE =
            "Its files are kept: to recover keys that only it has, use 'coterie export-all --from-data'.";

    private final Node node;
    private final ShardDependencies firstShard;
    private final Host host;
    private final DirectoryId directory;
    private final StartupProposals proposals;
    private final long exitDelayNanos;
    private final boolean isRemovedAtStart;
    private Membership membership;
    private boolean isRegistering;
    private boolean isStopped;
    private boolean hasExited;
    private volatile boolean ignoresPeers;

    /**
     * @param metadataLog must not have started yet
     */
    public RemovalGuard(
            Node node,
            DirectoryId directory,
            MetadataLog metadataLog,
            ShardDependencies firstShard,
            Host host,
            long exitDelayNanos) {
        this.node = node;
        this.firstShard = firstShard;
        this.host = host;
        this.directory = directory;
        this.proposals = new StartupProposals(node.self(), metadataLog, firstShard.environment());
        this.exitDelayNanos = exitDelayNanos;
        this.membership = node.metadata().membership();
        this.isRemovedAtStart =
                membership.formerMembers().contains(node.self())
                        || isReplaced(node.metadata())
                        || host.isRemovalStored();
        this.isStopped = isRemovedAtStart;
        this.ignoresPeers = isRemovedAtStart;
        metadataLog.addMetadataListener(metadata -> {
            onMembership(metadata.membership());
            checkDirectory(metadata);
        });
        node.setRefusalListener(this::onRefused);
    }

    /** Must be called before the node accepts client requests. */
    public void start() {
        if (isRemovedAtStart) {
            String reason = isReplaced(node.metadata()) ? replacementReason() : removalReason();
            host.stopServing(reason);
            firstShard.mailbox().post(() -> exitAfter(exitDelayNanos, false, reason));
        } else {
            firstShard.mailbox().post(() -> checkDirectory(node.metadata()));
        }
    }

    private boolean isReplaced(ClusterMetadata metadata) {
        return metadata.directories().isReplaced(node.self(), directory);
    }

    private boolean isRegistered(ClusterMetadata metadata) {
        return metadata.directories().currentOf(node.self()) == directory.value();
    }

    /** Whether the metadata does not name this directory yet. */
    public boolean isRegistrationPending() {
        return !isRegistered(node.metadata());
    }

    private void checkDirectory(ClusterMetadata metadata) {
        if (isReplaced(metadata)) {
            stopAsReplaced();
        } else if (isRegistered(metadata)) {
            // A recovery of the metadata log can lose the registration.
            isRegistering = false;
        } else if (!isRegistering && !isStopped && !metadata.needsMigration()) {
            isRegistering = true;
            // The log may still be applying a command.
            firstShard
                    .mailbox()
                    .post(() ->
                            proposals.proposeDirectory(
                                    directory, node.startedMillis(), node::mayTakeOver));
        }
    }

    @Override
    public void onRejectedAsReplaced(NodeId peer) {
        firstShard.mailbox().post(this::stopAsReplaced);
    }

    private void onRefused(Refusal refusal) {
        switch (refusal) {
            case Refusal.Replaced _ -> stopAsReplaced();
            case Refusal.MissedPurge missed ->
                    stopDirectory(missedPurgeReason(missed), host::onMissedPurge);
            case Refusal.Unchecked unchecked ->
                    stopDirectory(uncheckedReason(unchecked), host::onMissedPurge);
        }
    }

    private void stopAsReplaced() {
        stopDirectory(replacementReason(), host::storeReplacement);
    }

    /** Never graceful: whatever its metadata says, this directory has nothing to hand over. */
    private void stopDirectory(String reason, Runnable store) {
        ignoresPeers = true;
        if (!isStopped) {
            isStopped = true;
            host.stopServing(reason);
            store.run();
            exitAfter(exitDelayNanos, false, reason);
        }
    }

    private String replacementReason() {
        return replacementReason(node.self(), directory.value());
    }

    /** Tells the operator of a replaced directory what to do. */
    public static String replacementReason(NodeId member, long directoryId) {
        return "another data directory has taken the place of this one as "
                + member
                + ". If that was a mistake, such as a start before the disk was mounted, stop the"
                + " other one, and start this one with --readmit "
                + HexFormat.of().toHexDigits(directoryId)
                + ". "
                + RECOVERY_ADVICE
                + " To use this machine as another member, move the directory away, and join with a new id";
    }

    private String missedPurgeReason(Refusal.MissedPurge missed) {
        PurgeWatermark clock = node.rollbackGuard().watermark();
        return ("this data directory is an old copy that could bring deleted keys back: it is from %s,"
                        + " and %s knows that tombstones from as late as %s have been purged. Keys"
                        + " that were deleted in between would return, as could values that were"
                        + " overwritten. To accept that, start it with %s."
                        + " Otherwise keep it, because it may hold the last copy of a key: start the"
                        + " node on another, empty directory with --join, and recover such keys with"
                        + " 'coterie export-all --from-data'")
                .formatted(
                        Instant.ofEpochMilli(clock.toWallTime(missed.currentAtMillis())),
                        missed.reporter(),
                        Instant.ofEpochMilli(clock.toWallTime(missed.watermarkMillis())),
                        acceptanceFlags(missed.copyId(), missed.isReadmitted()));
    }

    private String uncheckedReason(Refusal.Unchecked unchecked) {
        return "an earlier start found that this data directory could bring deleted keys back, and no"
                + " member has responded to check that again. Start the other members, and then"
                + " this one. To accept the risk instead, start it with "
                + acceptanceFlags(unchecked.copyId(), unchecked.isReadmitted());
    }

    /** A readmission has given the directory a new id, which the next start must name. */
    private String acceptanceFlags(long copyId, boolean isReadmitted) {
        HexFormat hex = HexFormat.of();
        return (isReadmitted ? "--readmit " + hex.toHexDigits(directory.value()) + " " : "")
                + "--accept-old-copy "
                + hex.toHexDigits(copyId);
    }

    private String removalReason() {
        return node.self()
                + " is no longer a member of the cluster: it has left or was removed, and its id"
                + " cannot be reused. "
                + RECOVERY_ADVICE;
    }

    private void onMembership(Membership next) {
        if (next.formerMembers().contains(node.self())) {
            stop(removalReason());
            if (ignoresPeers) {
                exitAfter(exitDelayNanos, false, removalReason());
            } else {
                exitAfter(0, true, node.self() + " has left the cluster and handed over its data");
            }
        }
        membership = next;
    }

    @Override
    public void onRejectedAsFormerMember(NodeId peer, String detail) {
        firstShard.mailbox().post(() -> onRejected(peer + " says: " + detail));
    }

    private void onRejected(String reason) {
        if (!isStopped) {
            stop(reason);
            host.storeRemoval();
            exitAfter(exitDelayNanos, isLeaving() && hasHandedOver(), reason);
        }
    }

    /**
     * A node that may have left gracefully still needs its peers, to finish its requests and to
     * learn the outcome from the log. A standby has nothing to hand over, and leaves in one step.
     */
    private void stop(String reason) {
        if (!isStopped) {
            isStopped = true;
            boolean isServingStandby =
                    host.isServing() && membership.states().get(node.self()) == MemberState.STANDBY;
            ignoresPeers = !isLeaving() && !isServingStandby;
            host.stopServing(reason);
        }
    }

    /** Whether this node is handing over its data and leaves with the next epoch. */
    private boolean isLeaving() {
        PendingRingChange change = membership.pendingChange();
        return change != null
                && change.step() == PendingRingChange.Step.SWITCH
                && !change.isCancelled()
                && change.change().departingMembers().contains(node.self())
                && !change.change().treatsDepartingAsDead();
    }

    private boolean hasHandedOver() {
        return node.transfers().stream()
                .allMatch(shard ->
                        shard.epoch().equals(membership.epoch()) && shard.handoversLeft() == 0);
    }

    private void exitAfter(long delayNanos, boolean isGraceful, String reason) {
        firstShard.environment().schedule(delayNanos, () -> exit(isGraceful, reason));
    }

    private void exit(boolean isGraceful, String reason) {
        if (!hasExited) {
            hasExited = true;
            host.exit(isGraceful, reason);
        }
    }

    @Override
    public void onMessage(NodeId from, Message message) {
        if (!ignoresPeers) {
            node.peerListener().onMessage(from, message);
        }
    }

    @Override
    public void onConnected(NodeId peer) {
        node.peerListener().onConnected(peer);
    }

    @Override
    public void onDisconnected(NodeId peer) {
        node.peerListener().onDisconnected(peer);
    }
}
