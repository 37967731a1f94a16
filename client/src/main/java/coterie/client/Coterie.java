package coterie.client;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A client for one cluster. It is immutable and thread-safe, so create one instance and share it.
 * No method blocks, and futures fail with a {@link CoterieException}.
 */
public final class Coterie {

    private final RequestDispatcher nodes;
    private final Map<String, String> headers;
    private final Duration timeout;

    private Coterie(RequestDispatcher nodes, Map<String, String> headers, Duration timeout) {
        this.timeout = timeout;
        this.nodes = nodes;
        this.headers = headers;
    }

    /** A client of these nodes, such as {@code http://127.0.0.1:8101}, which are asked in turn. */
    public static Coterie of(String... urls) {
        return builder(urls).build();
    }

    public static Builder builder(String... urls) {
        return new Builder(List.of(urls));
    }

    /** Configures and builds a client. */
    public static final class Builder {

        private final List<String> urls;
        private Map<String, String> headers = Map.of();
        private @Nullable SSLContext tls;
        private Duration patience = Duration.ofSeconds(10);
        private int attempts = 5;
        private boolean probes;

        private Builder(List<String> urls) {
            this.urls = urls;
        }

        public Builder token(String token) {
            if (!token.strip().matches("[!-~]+")) {
                throw new IllegalArgumentException(
                        "an access token must be one word of ASCII characters");
            }
            headers = Map.of("Authorization", "Bearer " + token.strip());
            return this;
        }

        /**
         * Whom to trust in the place of the system's authorities, and with which certificate to
         * come.
         */
        public Builder tls(SSLContext context) {
            tls = context;
            return this;
        }

        /** Trusts the authorities of a PEM file alone. */
        public Builder trust(Path authorities) throws IOException, GeneralSecurityException {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            try (InputStream in = Files.newInputStream(authorities)) {
                for (Certificate one :
                        CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                    store.setCertificateEntry("authority-" + store.size(), one);
                }
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return tls(context);
        }

        /**
         * How long a node's answer is waited for; 10 s unless set. Keep it above {@code
         * Coterie-Timeout-Ms}.
         */
        public Builder patience(Duration time) {
            patience = time;
            return this;
        }

        /** How often a request is sent at most, where its outcome allows that; 5 unless set. */
        public Builder attempts(int count) {
            attempts = count;
            return this;
        }

        /**
         * Checks that a node responds before it gets a write that cannot be retried, so that the
         * write goes to the next node if this one is frozen. The check costs one more request, and
         * is skipped for a node that has responded within the last second.
         */
        public Builder probeBeforeWrites() {
            probes = true;
            return this;
        }

        public Coterie build() {
            return new Coterie(
                    new RequestDispatcher(urls, HttpClients.of(tls, urls), attempts, probes),
                    headers,
                    patience);
        }
    }

    /** The same client, with a header on each request, such as {@code Coterie-W}. */
    public Coterie with(String header, String value) {
        Map<String, String> more = new LinkedHashMap<>(headers);
        more.put(header, value);
        return new Coterie(nodes, more, timeout);
    }

    /** The same client with another timeout for each attempt, see {@link Builder#patience}. */
    public Coterie withTimeout(Duration time) {
        return new Coterie(nodes, headers, time);
    }

    /**
     * The same client for other members, by the {@code HOST:PORT} that {@code /v1/cluster} gives.
     */
    public Coterie at(String... addresses) {
        return new Coterie(nodes.at(addresses), headers, timeout);
    }

    /**
     * A bucket's ordinary keys.
     *
     * @param merge makes one value of two that were written concurrently, in whatever order and
     *     however often
     */
    public <T> Bucket<T> bucket(String name, Codec<T> codec, BinaryOperator<T> merge) {
        return new Bucket<>(this, name, codec, merge);
    }

    /** A bucket's strong keys. */
    public <T> StrongBucket<T> strongBucket(String name, Codec<T> codec) {
        return new StrongBucket<>(this, name, codec);
    }

    /** Begins to put a transaction together. */
    public Transaction transaction() {
        return new Transaction(this);
    }

    /** Takes a lock, and fails with the code {@code locked} where another holds it. */
    public CompletableFuture<Lock> lock(String name, String owner, Duration ttl) {
        return Lock.take(this, name, owner, ttl);
    }

    /** Sends any request of the HTTP API. A problem is a response here, too. */
    public CompletableFuture<Response> send(Request request) {
        return send(request, false);
    }

    /**
     * The same where it may have been sent before, so that no failure says that nothing was done.
     */
    CompletableFuture<Response> send(Request request, boolean wasSent) {
        return nodes.send(request.withDefaults(headers), timeout, false, wasSent);
    }

    /**
     * The same, done as soon as the answer begins. The rest waits at the node until it is read,
     * which blocks.
     */
    public CompletableFuture<Response> open(Request request) {
        return nodes.send(request.withDefaults(headers), timeout, true, false);
    }
}
