package coterie.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Creates, shares and closes the JDK's HTTP clients. */
final class HttpClients {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    private HttpClients() {}

    private static @Nullable HttpClient sharedPlaintextClient;
    private static int sharedClientUsers;

    /**
     * Returns a client for these URLs, which is to be released. All that need no TLS share one, so
     * that clients that are never closed do not pile up connections.
     */
    static synchronized HttpClient acquire(@Nullable SSLContext tls, List<String> urls) {
        // HTTP/1.1, because the JDK fails requests beyond a connection's streams instead of
        // queueing them.
        HttpClient.Builder builder =
                HttpClient.newBuilder()
                        .connectTimeout(CONNECT_TIMEOUT)
                        .version(HttpClient.Version.HTTP_1_1)
                        .executor(Threads.HTTP);
        if (urls.stream().anyMatch(url -> url.startsWith("https:"))) {
            return (tls == null ? builder : builder.sslContext(tls)).build();
        }
        if (sharedPlaintextClient == null) {
            sharedPlaintextClient =
                    builder.sslContext(emptyContext()).sslParameters(new SSLParameters()).build();
        }
        sharedClientUsers++;
        return sharedPlaintextClient;
    }

    /** It spares a command the reading of the system's CA certificates. */
    private static SSLContext emptyContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[0], new TrustManager[0], null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has it", e);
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
        try {
            HttpClient.class.getMethod("shutdown").invoke(client);
        } catch (ReflectiveOperationException beforeJava21) {
            // There, the connections close when the client is garbage collected.
        }
    }

    /**
     * The JDK takes no host with a _ in its name, as docker compose makes them, and no zone as RFC
     * 6874 writes it.
     */
    static URI uri(String url, String target) throws IOException {
        URI uri = URI.create(url.replaceFirst("(\\[[^]]*)%25", "$1%") + target);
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
}
