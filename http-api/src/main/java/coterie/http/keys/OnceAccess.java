package coterie.http.keys;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Grant;
import coterie.features.strong.transaction.OnceRecords;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.RequestFilter;
import coterie.ring.Key;
import java.security.SecureRandom;
import java.time.Duration;

/** Authorizes requests for strong keys, and gives each caller its own {@link OnceRecords}. */
public final class OnceAccess {

    /** By then, every node that still serves has learned that an upgrade is final. */
    private static final long UPGRADE_SPREAD_NANOS = Duration.ofMinutes(10).toNanos();

    private final StrongKeys keys;
    private final ClusterView cluster;
    private final SecureRandom random = new SecureRandom();
    private volatile boolean awaitsUpgrade;
    private volatile long upgradeSeenNanos = System.nanoTime() - UPGRADE_SPREAD_NANOS;

    public OnceAccess(StrongKeys keys, ClusterView cluster) {
        this.keys = keys;
        this.cluster = cluster;
        this.awaitsUpgrade = !cluster.metadata().supports(ClusterVersion.V0_11);
    }

    OnceRecords recordsOf(HttpExchange exchange) {
        return new OnceRecords(keys, exchange.telemetry().caller(), storage(), random::nextLong);
    }

    private OnceRecords.Storage storage() {
        if (!cluster.metadata().supports(ClusterVersion.V0_11)) {
            awaitsUpgrade = true;
            return OnceRecords.Storage.SHARED;
        }
        if (awaitsUpgrade) {
            upgradeSeenNanos = System.nanoTime();
            awaitsUpgrade = false;
        }
        return System.nanoTime() - upgradeSeenNanos < UPGRADE_SPREAD_NANOS
                ? OnceRecords.Storage.NEWLY_PRIVATE
                : OnceRecords.Storage.PRIVATE;
    }

    /** Checks the caller's role for a key that may be a record. */
    void requireRole(HttpExchange exchange, Grant.Role role, Key key) {
        if (!OnceRecords.isRecord(key)) {
            RequestFilter.requireRole(exchange, role, key.bucket());
        } else {
            OnceRecords records = recordsOf(exchange);
            RequestFilter.requireRoleUnless(
                    exchange, records::mayRecord, Grant.Role.WRITE, key.bucket());
        }
    }
}
