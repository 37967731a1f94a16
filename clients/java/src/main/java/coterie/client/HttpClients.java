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
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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

    /** The JDK copies an array all at once, and allocates 32 kB or more for a stream. */
    private static final int MAX_COPIED_BODY_BYTES = 64 * 1024;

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
     * Begins the exchange on this thread, as {@code send} does. That includes the name lookup,
     * which must not block the few threads that all HTTPS connections share.
     */
    static <T> CompletableFuture<HttpResponse<T>> sendAsync(
            HttpClient client, HttpRequest request, HttpResponse.BodyHandler<T> handler) {
        IS_SENDING.set(true);
        try {
            return client.sendAsync(request, handler);
        } finally {
            IS_SENDING.set(false);
        }
    }

    private static void runTlsTask(Runnable task) {
        if (IS_SENDING.get()) {
            IS_SENDING.set(false);
            task.run();
        } else {
            Threads.HTTP.execute(task);
        }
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
                        .executor(HttpClients::runTlsTask);
        if (urls.stream().anyMatch(url -> url.startsWith("https:"))) {
            try {
                return (tls == null ? builder : builder.sslContext(tls)).build();
            } catch (IllegalStateException e) {
                throw new IllegalArgumentException("tls: " + e.getMessage(), e);
            }
        }
        if (sharedPlaintextClient == null) {
            // Without TLS, the JDK's tasks cost less than handing them to another thread.
            builder.executor(Runnable::run);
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

    /** Sets the body for one attempt. */
    static HttpRequest.Builder withBody(HttpRequest.Builder builder, Request request) {
        byte[] body = request.body();
        HttpRequest.BodyPublisher publisher =
                body.length == 0
                        ? BodyPublishers.noBody()
                        : body.length <= MAX_COPIED_BODY_BYTES
                                ? BodyPublishers.ofByteArray(body)
                                : BodyPublishers.fromPublisher(
                                        BodyPublishers.ofInputStream(
                                                () -> new ByteArrayInputStream(body)),
                                        body.length);
        return builder.method(request.method(), new RevocableBody(publisher));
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
        ProxySelector selector = ProxySelector.getDefault();
        return !uri.getRawPath().isEmpty()
                || (selector != null
                        && selector.select(uri).stream()
                                .anyMatch(proxy -> proxy.type() == Proxy.Type.HTTP));
    }

    /** The JDK rejects IPv6 zone ids in RFC 6874 syntax. */
    static String unescapeZone(String url) {
        return ESCAPED_ZONE.matcher(url).replaceFirst("$1%");
    }
}
