package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Creates, shares and closes the JDK's HTTP clients. */
final class HttpClients {

    /** Only frees abandoned sockets. Each exchange has its own limit for connecting. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(70);

    private static final Pattern ESCAPED_ZONE = Pattern.compile("(\\[[^]]*)%25");

    /** A URL whose host is known without a name server. */
    private static final Pattern NUMERIC_OR_LOCAL =
            Pattern.compile("https?://([0-9.]+|\\[[^]]*]|localhost)([:/].*)?");

    private static final int MAX_PORT = 65_535;

    private static final String USER_AGENT = "coterie-java/" + version();

    private HttpClients() {}

    /** An application's packaging may drop the resource, which must not stop the client. */
    private static String version() {
        try (InputStream in = HttpClients.class.getResourceAsStream("version.txt")) {
            return in == null ? "unknown" : new String(in.readAllBytes(), UTF_8).strip();
        } catch (IOException e) {
            return "unknown";
        }
    }

    static HttpRequest.Builder newRequest() {
        return HttpRequest.newBuilder().header("User-Agent", USER_AGENT);
    }

    /** Whether the next task of this thread begins an exchange. */
    private static final ThreadLocal<Boolean> IS_SENDING = ThreadLocal.withInitial(() -> false);

    /**
     * Begins an exchange on this thread, including its name lookup. It uses {@code sendAsync},
     * because only an interrupt ends {@code send}, and on the application's thread that could hide
     * the application's own interrupt.
     *
     * @param isStreamed whether the headers of a successful response complete the exchange
     */
    static CompletableFuture<HttpResponse<InputStream>> send(
            HttpClient client, HttpRequest request, boolean isStreamed) {
        // The JDK completes its future in the common pool, which the application may occupy, or on
        // a new thread if there are two cores. It skips that step if the future is already done.
        CompletableFuture<HttpResponse<InputStream>> received = new CompletableFuture<>();
        HttpResponse.BodyHandler<InputStream> handler =
                info ->
                        BodySubscribers.mapping(
                                subscriber(isStreamed && info.statusCode() < 400),
                                body -> {
                                    received.complete(
                                            new ReceivedResponse(
                                                    request,
                                                    info.statusCode(),
                                                    info.headers(),
                                                    body));
                                    return body;
                                });
        IS_SENDING.set(true);
        try {
            CompletableFuture<HttpResponse<InputStream>> response =
                    client.sendAsync(request, handler);
            var _ = received.thenAccept(response::complete);
            return response;
        } finally {
            IS_SENDING.set(false);
        }
    }

    private static BodySubscriber<InputStream> subscriber(boolean isStreamed) {
        return isStreamed
                ? BodySubscribers.ofInputStream()
                : BodySubscribers.mapping(BodySubscribers.ofByteArray(), ByteArrayInputStream::new);
    }

    /** Runs the internal tasks of one of the JDK's clients. */
    private static final class Tasks implements Executor {
        private volatile Executor executor;

        Tasks(Executor executor) {
            this.executor = executor;
        }

        @Override
        public void execute(Runnable task) {
            if (IS_SENDING.get()) {
                IS_SENDING.set(false);
                task.run();
            } else {
                executor.execute(task);
            }
        }
    }

    /**
     * Prepares a client for a URL that {@link #needsLookups}. The JDK looks the name up again when
     * it retries, which must block neither its selector nor the few threads for HTTPS.
     */
    static void expectLookups(HttpClient client) {
        ((Tasks) client.executor().orElseThrow()).executor = Threads.REQUESTS;
    }

    /** Whether the JDK may ask a name server, for the host or a proxy. */
    static boolean needsLookups(String url) {
        return !NUMERIC_OR_LOCAL.matcher(url).matches()
                || (isWellFormed(url) && hasForwardProxy(URI.create(unescapeZone(url))));
    }

    private static @Nullable HttpClient sharedPlaintextClient;
    private static int sharedClientUsers;

    /**
     * Returns an HTTP client for these URLs, which the caller must {@link #release}. All callers
     * without TLS share one instance, so that unclosed clients do not accumulate connections.
     */
    static synchronized HttpClient acquire(@Nullable SSLContext tls, List<String> urls) {
        // HTTP/1.1, because with HTTP/2 the JDK fails requests beyond a connection's stream limit
        // instead of queueing them.
        HttpClient.Builder builder =
                HttpClient.newBuilder()
                        .connectTimeout(CONNECT_TIMEOUT)
                        .version(HttpClient.Version.HTTP_1_1)
                        .executor(new Tasks(Threads.HTTP));
        if (urls.stream().anyMatch(url -> url.startsWith("https:"))) {
            try {
                return (tls == null ? builder : builder.sslContext(tls)).build();
            } catch (IllegalStateException e) {
                throw new IllegalArgumentException("tls: " + e.getMessage(), e);
            }
        }
        if (sharedPlaintextClient == null) {
            // Without TLS, the JDK's tasks cost less than handing them to another thread.
            builder.executor(new Tasks(Runnable::run));
            sharedPlaintextClient =
                    builder.sslContext(emptyContext()).sslParameters(new SSLParameters()).build();
        }
        sharedClientUsers++;
        return sharedPlaintextClient;
    }

    /**
     * An SSL context that trusts nothing. It avoids loading the system's CA certificates, which
     * would slow down the start of every CLI command.
     */
    private static SSLContext emptyContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[0], new TrustManager[0], null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a TLS context", e);
        }
    }

    /**
     * Closes the client's connections once their requests have ended, unless it has other users.
     */
    static synchronized void release(HttpClient client) {
        if (client.equals(sharedPlaintextClient)) {
            if (--sharedClientUsers > 0) {
                return;
            }
            sharedPlaintextClient = null;
        }
        client.shutdown();
    }

    /** Omits the JDK's message, because the value may be a secret. */
    @SuppressWarnings("UnusedException") // see above
    static void checkHeader(String name, String value) {
        try {
            HttpRequest.newBuilder().header(name, value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the header '" + name + "' is reserved, or has an invalid name or value");
        }
    }

    /** One malformed URL among others is only logged, because the client works without it. */
    static void checkAddresses(List<String> urls) {
        List<String> malformed = urls.stream().filter(url -> !isWellFormed(url)).toList();
        if (malformed.isEmpty()) {
            return;
        }
        String message = "the URLs " + malformed + " have an invalid host, port or path";
        if (malformed.size() == urls.size()) {
            throw new IllegalArgumentException(message);
        }
        System.getLogger("coterie.client").log(System.Logger.Level.WARNING, message);
    }

    private static boolean isWellFormed(String url) {
        try {
            return URI.create(unescapeZone(url)).toURL().getPort() <= MAX_PORT;
        } catch (IllegalArgumentException | IOException e) {
            return false;
        }
    }

    /** Converts a request's headers, and checks that HTTP can carry its method and target. */
    static HttpRequest.Builder template(Request request) {
        String target = request.target();
        if (!target.isEmpty() && !target.startsWith("/")) {
            throw new IllegalArgumentException(
                    "the target is '" + target + "', but must begin with /");
        }
        var _ = URI.create("http://node" + target);
        HttpRequest.Builder builder =
                newRequest().method(request.method(), BodyPublishers.noBody());
        request.headers().forEach(builder::setHeader);
        return builder;
    }

    /** The JDK rejects host names with an underscore, which Docker Compose generates. */
    static URI uri(String url, String target) throws IOException {
        URI uri = URI.create(url + target);
        if (uri.getHost() != null) {
            return uri;
        }
        String name = uri.toURL().getHost();
        String address = InetAddress.getByName(name).getHostAddress();
        return URI.create(
                uri.toString()
                        .replaceFirst(
                                Pattern.quote(name),
                                address.indexOf(':') < 0 ? address : "[" + address + "]"));
    }

    /** Whether the URL has a path prefix, or the JVM's settings name an HTTP proxy for it. */
    static boolean isBehindProxy(String url) {
        URI uri = URI.create(unescapeZone(url));
        return !uri.getRawPath().isEmpty() || hasForwardProxy(uri);
    }

    private static boolean hasForwardProxy(URI uri) {
        ProxySelector selector = ProxySelector.getDefault();
        return selector != null
                && selector.select(uri).stream().anyMatch(proxy -> proxy.type() == Proxy.Type.HTTP);
    }

    /** The JDK rejects IPv6 zone ids in RFC 6874 syntax. */
    static String unescapeZone(String url) {
        return ESCAPED_ZONE.matcher(url).replaceFirst("$1%");
    }
}
