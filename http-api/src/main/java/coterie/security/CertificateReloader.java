package coterie.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.replication.transport.PeerAuthenticator;
import coterie.ring.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads certificates when their files change. The old certificates stay in use while the files
 * are inconsistent with each other.
 */
public final class CertificateReloader {

    /** How often the files are read; a watch would miss the links that Kubernetes swaps. */
    public static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(CertificateReloader.class);

    private final Certificates.Source source;
    private final NodeId node;
    private volatile Certificates present;
    private volatile PeerAuthenticator.Tls forPeers;
    private String inUse;
    private String lastTrouble = "";

    public CertificateReloader(Certificates.Source source, NodeId node) throws IOException {
        this.source = source;
        this.node = node;
        this.inUse = contents();
        this.present = Certificates.read(source, node);
        this.forPeers = present.forPeers();
    }

    public Certificates present() {
        return present;
    }

    public PeerAuthenticator.Tls forPeers() {
        return forPeers;
    }

    /** Reads the files, which may block, and returns whether other certificates are in use now. */
    public synchronized boolean renew() {
        try {
            String found = contents();
            if (found.equals(inUse)) {
                return false;
            }
            Certificates next = Certificates.read(source, node);
            forPeers = next.forPeers();
            present = next;
            inUse = found;
            lastTrouble = "";
            LOG.info("new connections use a certificate that expires at {}", next.expiry());
            return true;
        } catch (IOException e) {
            if (!lastTrouble.equals(e.toString())) {
                lastTrouble = e.toString();
                LOG.warn(
                        "{} were not loaded, and the previous certificates remain in use: {}",
                        source.files(),
                        lastTrouble);
            }
            return false;
        }
    }

    private String contents() throws IOException {
        StringBuilder all = new StringBuilder();
        for (Path file : source.files()) {
            all.append(Files.readString(file, ISO_8859_1));
        }
        return all.toString();
    }
}
