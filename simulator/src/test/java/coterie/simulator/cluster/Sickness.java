package coterie.simulator.cluster;

import coterie.cluster.status.Health;
import org.jspecify.annotations.Nullable;

/** A reason why a node cannot do its share of a request, in a {@link SicknessMatrix}. */
enum Sickness {
    SLOW(Health.DISK_SLOW),
    HUNG(Health.DISK_HUNG),
    FAILED(Health.DISK_FAILED),
    FULL(Health.DISK_FULL),
    /** Its shards have stopped, and wait to be refilled. */
    CORRUPT(null),
    /** It admits no request. */
    OVERLOADED(null),
    /** It admits requests, but its storage rejects the updates of ordinary keys. */
    QUEUE_FULL(null),
    /** It has restarted, and gets neither a ring lease nor the end of its rollback check. */
    STARTING(Health.STARTING),
    STOPPING(Health.STOPPING),
    CUT_OFF(Health.CUT_OFF),
    FROZEN(null);

    private final @Nullable Health health;

    Sickness(@Nullable Health health) {
        this.health = health;
    }

    /** What the node must report about itself, or null if that is not specified. */
    @Nullable Health health() {
        return health;
    }

    /** Only gossip reveals a silent node. */
    long detectionMillis() {
        return this == CUT_OFF || this == FROZEN ? 15_000 : 3_000;
    }

    /** Whether the node must serve the clients that connect to it. */
    boolean servesClients() {
        return switch (this) {
            case SLOW, HUNG, FAILED, FULL, CORRUPT, QUEUE_FULL, STOPPING -> true;
            case OVERLOADED, STARTING, CUT_OFF, FROZEN -> false;
        };
    }

    /** Whether the node must still count as a replica when a quorum needs it. */
    boolean servesAsReplica(SteadyLoad.Type type) {
        return this == SLOW
                || (this == FULL
                        && (type == SteadyLoad.Type.GET
                                || type == SteadyLoad.Type.OVERLAPPING_GET
                                || type == SteadyLoad.Type.DELETE));
    }
}
