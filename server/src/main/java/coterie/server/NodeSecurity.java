package coterie.server;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.transport.PeerAuthenticator;
import coterie.config.Configuration;
import coterie.config.FileProblem;
import coterie.config.NodeIdentity;
import coterie.config.SecuritySettings;
import coterie.security.CertificateReloader;
import coterie.security.Certificates;
import coterie.server.directory.StartException;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ServerSSLOptions;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Provides a node's certificates and secrets to its client port and its peer port. */
final class NodeSecurity {

    private static final Logger LOG = LoggerFactory.getLogger(NodeSecurity.class);

    private final @Nullable CertificateReloader certificates;
    private final PeerAuthenticator authenticator;
    private final boolean isExposedWithoutRootToken;

    NodeSecurity(NodeIdentity identity, SecuritySettings settings) throws StartException {
        Certificates.Source source = settings.tls();
        try {
            this.certificates =
                    source == null ? null : new CertificateReloader(source, identity.id());
        } catch (IOException e) {
            throw new StartException(
                    "the certificate of "
                            + identity.id()
                            + " cannot be used: "
                            + FileProblem.reason(e),
                    e);
        }
        this.authenticator =
                new PeerAuthenticator(
                        certificates == null ? null : certificates::forPeers,
                        settings.secrets().lines(),
                        settings.rollout());
        this.isExposedWithoutRootToken =
                Configuration.isExposed(identity.http()) && settings.rootTokens().isEmpty();
    }

    PeerAuthenticator authenticator() {
        return authenticator;
    }

    @Nullable ServerSSLOptions httpTlsOptions() {
        return certificates == null ? null : certificates.current().forClients();
    }

    Optional<String> expiryWarning() {
        return certificates == null ? Optional.empty() : certificates.expiryWarning();
    }

    boolean hasExpiredCertificate() {
        return certificates != null && Instant.now().isAfter(certificates.current().peerExpiry());
    }

    void registerMetrics(MeterRegistry registry) {
        Meters meters = new Meters(registry);
        meters.gauge(
                "coterie.certificate.expiry.timestamp.seconds",
                "When the node's certificate or one of its issuers expires; 0 without TLS",
                () ->
                        certificates == null
                                ? 0
                                : certificates.current().firstExpiry().time().getEpochSecond());
    }

    /** Periodically reloads renewed certificates until Vert.x is closed. */
    void start(Vertx vertx, HttpListener http, ClusterMetadata metadata) {
        if (isExposedWithoutRootToken && metadata.credentials().isEmpty()) {
            LOG.warn(
                    "anybody who can reach the HTTP port has full access until 'coterie token"
                            + " create' creates an access token");
        }
        CertificateReloader reloader = certificates;
        if (reloader != null) {
            vertx.setPeriodic(
                    CertificateReloader.INTERVAL.toMillis(),
                    _ ->
                            vertx.executeBlocking(reloader::reload)
                                    .compose(isRenewed ->
                                            isRenewed
                                                    ? http.updateCertificates(
                                                            reloader.current().forClients())
                                                    : Future.<Void>succeededFuture())
                                    .onFailure(failure ->
                                            LOG.warn(
                                                    "clients still receive the previous"
                                                            + " certificate",
                                                    failure)));
        }
    }
}
