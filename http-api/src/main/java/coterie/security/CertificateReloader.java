package coterie.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.cluster.transport.PeerAuthenticator;
import coterie.ring.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads certificates when their files change. The old certificates stay in use while the files
 * are inconsistent with each other.
 */
public final class CertificateReloader {

    /** The polling interval. A file watcher would miss the symbolic links that Kubernetes swaps. */
    public static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(CertificateReloader.class);

    private final Certificates.Source source;
    private final NodeId node;
    private volatile Certificates current;
    private volatile PeerAuthenticator.Tls peerTls;
    private String loadedContents;
    private String lastError = "";
    private String lastExpiryWarning = "";

    public CertificateReloader(Certificates.Source source, NodeId node) throws IOException {
        this.source = source;
        this.node = node;
        this.loadedContents = contents();
        this.current = Certificates.read(source, node);
        this.peerTls = current.forPeers();
    }

    public Certificates current() {
        return current;
    }

    public PeerAuthenticator.Tls forPeers() {
        return peerTls;
    }

    public Optional<String> expiryWarning() {
        return current.firstExpiry().warning(node, Instant.now());
    }

    /**
     * Reads the files, which may block, and returns whether new certificates were loaded. Logs each
     * new {@link #expiryWarning}.
     */
    public synchronized boolean reload() {
        boolean isRenewed = loadIfChanged();
        String warning = expiryWarning().orElse("");
        if (!warning.isEmpty() && !warning.equals(lastExpiryWarning)) {
            LOG.warn(warning);
        }
        lastExpiryWarning = warning;
        return isRenewed;
    }

    private boolean loadIfChanged() {
        try {
            String newContents = contents();
            if (newContents.equals(loadedContents)) {
                return false;
            }
            Certificates reloaded = Certificates.read(source, node);
            peerTls = reloaded.forPeers();
            current = reloaded;
            loadedContents = newContents;
            lastError = "";
            LOG.info(
                    "new connections use a certificate that expires at {}",
                    reloaded.firstExpiry().time());
            return true;
        } catch (IOException e) {
            if (!lastError.equals(e.toString())) {
                lastError = e.toString();
                LOG.warn(
                        "{} were not loaded, and the previous certificates remain in use: {}",
                        source.files(),
                        lastError);
            }
            return false;
        }
    }

    private String contents() throws IOException {
        StringBuilder combined = new StringBuilder();
        for (Path file : source.files()) {
            combined.append(Files.readString(file, ISO_8859_1));
        }
        return combined.toString();
    }
}
