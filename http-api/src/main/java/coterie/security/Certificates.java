package coterie.security;

import coterie.replication.vertx.PeerGuard;
import coterie.ring.NodeId;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A node's certificate and whom it trusts, as its files held them at one moment.
 *
 * @param clients trusts those who sign clients' certificates, or null where clients have none
 */
public record Certificates(
        X509Certificate own,
        KeyManagerFactory keys,
        TrustManagerFactory peers,
        @Nullable TrustManagerFactory clients,
        List<String> protocols) {

    /** Where they are read from. */
    public record Source(
            Path cert, Path key, Path ca, @Nullable Path clientCa, List<String> protocols) {

        List<Path> files() {
            return clientCa == null ? List.of(cert, key, ca) : List.of(cert, key, ca, clientCa);
        }
    }

    /**
     * Reads the files, and checks what the node's peers would.
     *
     * @throws IOException saying why the node cannot use them
     */
    public static Certificates read(Source source, NodeId node) throws IOException {
        List<X509Certificate> chain = Pem.certificates(source.cert());
        Set<String> names = PeerGuard.namesOf(chain.getFirst());
        if (!names.contains(node.value())) {
            throw new IOException(
                    "it names "
                            + names
                            + ", but must have "
                            + node
                            + " as its CN or as a DNS name");
        }
        TrustManagerFactory peers = Pem.authorities(source.ca());
        try {
            X509TrustManager trust = (X509TrustManager) peers.getTrustManagers()[0];
            chain.getFirst().checkValidity();
            trust.checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
            trust.checkClientTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
        } catch (CertificateException e) {
            throw new IOException(
                    "it must be valid now, for servers and clients, and signed by "
                            + source.ca()
                            + ": "
                            + e.getMessage(),
                    e);
        }
        Path clientCa = source.clientCa();
        if (clientCa != null) {
            refuseCommonAuthority(source.ca(), clientCa);
        }
        return new Certificates(
                chain.getFirst(),
                Pem.keys(chain, source.key()),
                peers,
                clientCa == null ? null : Pem.authorities(clientCa),
                source.protocols());
    }

    private static void refuseCommonAuthority(Path ca, Path clientCa) throws IOException {
        for (X509Certificate ofClients : Pem.certificates(clientCa)) {
            for (X509Certificate ofPeers : Pem.certificates(ca)) {
                if (ofPeers.getPublicKey().equals(ofClients.getPublicKey())
                        || hasSigned(ofPeers, ofClients)) {
                    throw new IOException(
                            ca
                                    + " trusts the CA in "
                                    + clientCa
                                    + ", so any client could join as a node");
                }
            }
        }
    }

    private static boolean hasSigned(X509Certificate authority, X509Certificate certificate) {
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    /** For connections between nodes. */
    public PeerGuard.Tls forPeers() throws SSLException {
        return PeerGuard.Tls.of(keys, peers, protocols);
    }

    /** For the clients' port. A client without a certificate may still bring a token. */
    public ServerSSLOptions forClients() {
        ServerSSLOptions options =
                new ServerSSLOptions()
                        .setKeyCertOptions(KeyCertOptions.wrap(keys))
                        .setEnabledSecureTransportProtocols(Set.copyOf(protocols))
                        .setUseAlpn(true);
        return clients == null
                ? options
                : options.setTrustOptions(TrustOptions.wrap(clients))
                        .setClientAuth(ClientAuth.REQUEST);
    }
}
