package coterie.cluster.membership;

import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Environment;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.RegisteredDisk;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Registers this node's disk id in the cluster metadata. A node that lost its disk has lost its
 * Paxos promises, so it must make no new ones until the log has recorded the new disk and begun a
 * new epoch.
 *
 * <p>The replication factor of strong keys is committed by the first leader. Disks are registered
 * only after a client has requested a strong key, so a cluster without strong keys never waits for
 * their replicas.
 *
 * <p>Runs on the mailbox of the node's first shard.
 */
public final class DiskRegistration implements DiskRegistry {

    /** The timeout of one proposal. */
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private static final long POLL_NANOS = 250_000_000L;
    private static final Backoff RETRY_BACKOFF = new Backoff(500_000_000L, 20_000_000_000L);

    private final NodeId self;
    private final MetadataLog metadataLog;
    private final Environment environment;
    private final int replicaCount;
    private @Nullable Long diskId;
    private @Nullable Command lastProposed;
    private boolean areStrongKeysRequested;
    private int attempts;
    private long epochRequests;

    /**
     * Must be called before the metadata log starts.
     *
     * @param replicaCount the number of replicas of strong keys in this node's settings
     */
    public DiskRegistration(
            NodeId self, MetadataLog metadataLog, Environment environment, int replicaCount) {
        this.self = self;
        this.metadataLog = metadataLog;
        this.environment = environment;
        this.replicaCount = replicaCount;

        metadataLog.addMetadataListener(_ -> onMetadataChanged());
    }

    @Override
    public void onDiskId(long id) {
        diskId = id;
        attempts = 0;
        pollUntilReplicaCountIsSet();
    }

    @Override
    public void requestStrongKeys() {
        areStrongKeysRequested = true;
        proposeIfNeeded();
    }

    @Override
    public void beginEpoch(Consumer<Epoch> listener) {
        proposeEpoch(++epochRequests, 0, listener);
    }

    /** Only its own proposal proves that an epoch is new, because this node's view may be stale. */
    private void proposeEpoch(long request, int failures, Consumer<Epoch> listener) {
        if (request != epochRequests) {
            return;
        }
        metadataLog.propose(
                new Command.BeginEpoch(),
                TIMEOUT_NANOS,
                result -> {
                    if (result instanceof ProposalResult.Committed(ClusterMetadata state)) {
                        listener.accept(state.membership().epoch());
                    } else {
                        environment.schedule(
                                RETRY_BACKOFF.jitteredDelayNanos(failures, environment.random()),
                                () -> proposeEpoch(request, failures + 1, listener));
                    }
                });
    }

    /** Whether the metadata has this node's current disk id. */
    boolean isRegistered() {
        Long localId = diskId;
        ClusterMetadata state = metadataLog.state();
        RegisteredDisk registered = state == null ? null : state.strong().disks().get(self);
        return localId != null && registered != null && registered.id() == localId;
    }

    private boolean isReplicaCountSet() {
        ClusterMetadata state = metadataLog.state();
        return state != null && state.strong().hasReplicaCount();
    }

    /** Polls, because no log entry announces that this node has become the leader. */
    private void pollUntilReplicaCountIsSet() {
        proposeIfNeeded();
        if (!isReplicaCountSet()) {
            environment.schedule(POLL_NANOS, this::pollUntilReplicaCountIsSet);
        }
    }

    /** The log is still applying a command, so the next command is proposed in a separate task. */
    private void onMetadataChanged() {
        if (nextCommand() != null) {
            environment.schedule(0, this::proposeIfNeeded);
        }
    }

    private @Nullable Command nextCommand() {
        Long localId = diskId;
        ClusterMetadata state = metadataLog.state();
        if (localId == null || state == null || !state.membership().states().containsKey(self)) {
            return null;
        }
        if (!state.strong().hasReplicaCount()) {
            boolean shouldPropose =
                    areStrongKeysRequested || self.equals(metadataLog.view().leader());
            return shouldPropose ? new Command.SetStrongCopies(replicaCount) : null;
        }
        boolean isNeeded = areStrongKeysRequested || state.strong().isInUse();
        return isNeeded && !isRegistered() ? new Command.SetDisk(self, localId) : null;
    }

    private void proposeIfNeeded() {
        Command command = nextCommand();
        if (command != null && !command.equals(lastProposed)) {
            lastProposed = command;
            metadataLog.propose(command, TIMEOUT_NANOS, _ -> scheduleRetry());
        }
    }

    /**
     * Backs off, so that two nodes with the same id do not keep starting new epochs by registering
     * their disks alternately.
     */
    private void scheduleRetry() {
        environment.schedule(
                RETRY_BACKOFF.jitteredDelayNanos(attempts++, environment.random()),
                () -> {
                    lastProposed = null;
                    proposeIfNeeded();
                });
    }
}
