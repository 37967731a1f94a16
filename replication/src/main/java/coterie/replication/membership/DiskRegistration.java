package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.RegisteredDisk;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment;
import coterie.ring.NodeId;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Registers this node's disk id in the cluster metadata. A node that lost its disk has lost its
 * promises, so it must make no new ones until the log has recorded the new disk and begun a new
 * epoch.
 *
 * <p>The replication factor of strong keys is committed as soon as all members support it. Disks
 * are registered only after a client has requested a strong key, so a cluster without strong keys
 * never waits for their replicas.
 *
 * <p>Runs on the mailbox of the node's first shard.
 */
public final class DiskRegistration implements DiskRegistry {

    /** How long one attempt lasts. */
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private static final long POLL_NANOS = 250_000_000L;
    private static final Backoff RETRIES = new Backoff(500_000_000L, 20_000_000_000L);

    private final NodeId self;
    private final MetadataLog metadataLog;
    private final Environment environment;
    private final int copies;
    private final BooleanSupplier allUnderstand;
    private @Nullable Long disk;
    private @Nullable Command attempted;
    private boolean isWanted;
    private int attempts;

    /**
     * Before the agreement's start.
     *
     * @param copies that strong keys are to have, by this node's settings
     * @param allUnderstand whether every member is known to run a program that has strong keys
     */
    public DiskRegistration(
            NodeId self,
            MetadataLog metadataLog,
            Environment environment,
            int copies,
            BooleanSupplier allUnderstand) {
        this.self = self;
        this.metadataLog = metadataLog;
        this.environment = environment;
        this.copies = copies;
        this.allUnderstand = allUnderstand;
        metadataLog.follow(_ -> agreed());
    }

    @Override
    public void diskIs(long id) {
        disk = id;
        attempts = 0;
        attemptUntilCopiesAreAgreed();
    }

    @Override
    public boolean wantStrongKeys() {
        boolean isPossible = areCopiesAgreed() || allUnderstand.getAsBoolean();
        isWanted |= isPossible;
        attempt();
        return isPossible;
    }

    /** Whether the log has the very disk that this node has. */
    boolean isRegistered() {
        Long mine = disk;
        ClusterMetadata state = metadataLog.state();
        RegisteredDisk agreed = state == null ? null : state.strong().disks().get(self);
        return mine != null && agreed != null && agreed.id() == mine;
    }

    private boolean areCopiesAgreed() {
        ClusterMetadata state = metadataLog.state();
        return state != null && state.strong().hasCopies();
    }

    /** The log does not tell when the last member was upgraded, so the node keeps looking. */
    private void attemptUntilCopiesAreAgreed() {
        attempt();
        if (!areCopiesAgreed()) {
            environment.after(POLL_NANOS, this::attemptUntilCopiesAreAgreed);
        }
    }

    /** The log is applying a command now, so the next one is proposed in a turn of its own. */
    private void agreed() {
        if (due() != null) {
            environment.after(0, this::attempt);
        }
    }

    private @Nullable Command due() {
        Long mine = disk;
        ClusterMetadata state = metadataLog.state();
        if (mine == null || state == null || !state.membership().states().containsKey(self)) {
            return null;
        }
        if (!state.strong().hasCopies()) {
            boolean isOwnTask = isWanted || self.equals(metadataLog.view().leader());
            return isOwnTask && allUnderstand.getAsBoolean()
                    ? new Command.SetStrongCopies(copies)
                    : null;
        }
        boolean isNeeded = isWanted || state.strong().areInUse();
        return isNeeded && !isRegistered() ? new Command.SetDisk(self, mine) : null;
    }

    private void attempt() {
        Command command = due();
        if (command != null && !command.equals(attempted)) {
            attempted = command;
            metadataLog.propose(command, TIMEOUT_NANOS, _ -> attemptLater());
        }
    }

    /** The pause grows, so that two nodes of one name do not end epoch after epoch. */
    private void attemptLater() {
        environment.after(
                RETRIES.nanos(attempts++, environment.random()),
                () -> {
                    attempted = null;
                    attempt();
                });
    }
}
