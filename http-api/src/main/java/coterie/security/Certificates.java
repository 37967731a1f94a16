package coterie.security;

import coterie.cluster.transport.PeerAuthenticator;
import coterie.ring.NodeId;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A node's certificates and trusted CAs, as loaded from their files at one point in time.
 *
 * @param firstExpiry the first expiry among the certificates of both ports and their issuers
 * @param peerExpiry when other nodes begin to reject this one
 * @param clientTrust trusts the CAs of client certificates; null if client certificates are not
 *     used
 */
public record Certificates(
        CertificateExpiry firstExpiry,
        Instant peerExpiry,
        KeyManagerFactory peerKeys,
        KeyManagerFactory httpKeys,
        TrustManagerFactory peerTrust,
        @Nullable TrustManagerFactory clientTrust,
        List<String> protocols) {

    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";

    /**
     * The files from which certificates are loaded.
     *
     * @param httpCert the certificate of the client port; may be the same as {@code cert}
     */
    public record Source(
            Path cert,
            Path key,
            Path ca,
            Path httpCert,
            Path httpKey,
            @Nullable Path clientCa,
            List<String> protocols) {

        List<Path> files() {
            return Stream.of(cert, key, ca, httpCert, httpKey, clientCa == null ? ca : clientCa)
                    .distinct()
                    .toList();
        }
    }

    /**
     * Reads the files, and validates the certificate as the node's peers will.
     *
     * @throws IOException if the node cannot use the files
     */
    public static Certificates read(Source source, NodeId node) throws IOException {
        List<X509Certificate> chain = Pem.sortIntoChain(Pem.certificates(source.cert()));
        if (!PeerAuthenticator.isIssuedFor(chain.getFirst(), node)) {
            throw new IOException(
                    "it names "
                            + PeerAuthenticator.namesOf(chain.getFirst())
                            + ", but must have %1$s, %1$s.DOMAIN or *.DOMAIN".formatted(node)
                            + " as its CN or as a DNS name");
        }
        TrustManagerFactory peerTrust = Pem.trustManagers(source.ca());
        try {
            X509TrustManager trust = (X509TrustManager) peerTrust.getTrustManagers()[0];
            chain.getFirst().checkValidity();
            requireServerAndClientAuthUsage(chain.getFirst());
            trust.checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
            trust.checkClientTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
        } catch (CertificateException e) {
            throw new IOException(
                    "it must be valid now, for servers and clients, and signed by "
                            + source.ca()
                            + ": "
                            + e.getMessage()
                            + (e instanceof CertificateExpiredException
                                    ? ". " + CertificateExpiry.REMEDY
                                    : ""),
                    e);
        }
        Path clientCa = source.clientCa();
        if (clientCa != null) {
            rejectSharedCa(source.ca(), clientCa);
        }
        List<X509Certificate> httpChain = Pem.sortIntoChain(Pem.certificates(source.httpCert()));
        return new Certificates(
                firstExpiry(source, chain, httpChain),
                CertificateExpiry.of(source.cert(), chain).time(),
                Pem.keyManagers(chain, source.key()),
                Pem.keyManagers(httpChain, source.httpKey()),
                peerTrust,
                clientCa == null ? null : Pem.trustManagers(clientCa),
                source.protocols());
    }

    /** Ignores a CA that has not signed this node's chain, or that the file also has renewed. */
    private static CertificateExpiry firstExpiry(
            Source source, List<X509Certificate> chain, List<X509Certificate> httpChain)
            throws IOException {
        Optional<X509Certificate> signer =
                Pem.certificates(source.ca()).stream()
                        .filter(ca -> Pem.hasSigned(ca, chain.getLast()))
                        .max(Comparator.comparing(X509Certificate::getNotAfter));
        return Stream.concat(
                        Stream.of(
                                CertificateExpiry.of(source.cert(), chain),
                                CertificateExpiry.of(source.httpCert(), httpChain)),
                        signer.stream().map(ca -> CertificateExpiry.of(source.ca(), List.of(ca))))
                .min(Comparator.comparing(CertificateExpiry::time))
                .orElseThrow();
    }

    private static void requireServerAndClientAuthUsage(X509Certificate certificate)
            throws IOException, CertificateException {
        List<String> usages = certificate.getExtendedKeyUsage();
        if (usages != null
                && !usages.contains(ANY_USAGE)
                && !usages.containsAll(List.of(SERVER_AUTH, CLIENT_AUTH))) {
            throw new IOException(
                    "its extended key usage lacks "
                            + (usages.contains(SERVER_AUTH) ? "clientAuth" : "serverAuth")
                            + ", which nodes need for mutual TLS; a public CA's certificate belongs in"
                            + " tls.http-cert");
        }
    }

    private static void rejectSharedCa(Path ca, Path clientCa) throws IOException {
        for (X509Certificate clientCaCert : Pem.certificates(clientCa)) {
            for (X509Certificate peerCaCert : Pem.certificates(ca)) {
                if (peerCaCert.getPublicKey().equals(clientCaCert.getPublicKey())
                        || Pem.hasSigned(peerCaCert, clientCaCert)) {
                    throw new IOException(
                            ca
                                    + " trusts the CA in "
                                    + clientCa
                                    + ", so any client could join as a node");
                }
            }
        }
    }

    /** For connections between nodes. */
    public PeerAuthenticator.Tls forPeers() throws SSLException {
        return PeerAuthenticator.Tls.of(peerKeys, peerTrust, protocols);
    }

    /**
     * For the client port. Client certificates are optional, because a client may use an access
     * token instead.
     */
    public ServerSSLOptions forClients() {
        ServerSSLOptions options =
                new ServerSSLOptions()
                        .setKeyCertOptions(KeyCertOptions.wrap(httpKeys))
                        .setEnabledSecureTransportProtocols(Set.copyOf(protocols))
                        .setUseAlpn(true);
        return clientTrust == null
                ? options
                : options.setTrustOptions(TrustOptions.wrap(clientTrust))
                        .setClientAuth(ClientAuth.REQUEST);
    }
}
