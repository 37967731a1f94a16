package coterie.http.edge;

import coterie.cluster.membership.ClusterView;
import coterie.ring.ClusterId;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.util.Objects;

/**
 * Names the cluster in every response. Another program may take over a node's address, and clients
 * must not take its responses for the cluster's. Thread-safe.
 */
public final class ClusterHeader {

    public static final CharSequence NAME = HttpHeaders.createOptimized("Coterie-Cluster");

    private record Encoded(ClusterId id, CharSequence value) {
        Encoded(ClusterId id) {
            this(id, HttpHeaders.createOptimized(id.value()));
        }
    }

    private final ClusterView cluster;
    private final ClusterId bootstrapId;
    private volatile Encoded latest;

    /**
     * @param bootstrapId the cluster's id until the metadata log has chosen a unique one
     */
    ClusterHeader(ClusterView cluster, ClusterId bootstrapId) {
        this.cluster = cluster;
        this.bootstrapId = bootstrapId;
        this.latest = new Encoded(bootstrapId);
    }

    void addTo(MultiMap response) {
        ClusterId id = Objects.requireNonNullElse(cluster.metadata().id(), bootstrapId);
        Encoded encoded = latest;
        if (!encoded.id().equals(id)) {
            encoded = new Encoded(id);
            latest = encoded;
        }
        response.set(NAME, encoded.value());
    }
}
