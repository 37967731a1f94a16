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

/** Creates the JDK HTTP clients. Their threads exit once a client is no longer referenced. */
final class HttpClients {

    private static final Duration CONNECT_PATIENCE = Duration.ofSeconds(3);

    private HttpClients() {}

    /**
     * Holds the shared client for plain HTTP. Its empty SSL context avoids loading the system's CA
     * certificates.
     */
    private static final class Plain {
        static final HttpClient CLIENT =
                HttpClient.newBuilder()
                        .connectTimeout(CONNECT_PATIENCE)
                        .version(HttpClient.Version.HTTP_1_1)
                        .sslContext(unused())
                        .sslParameters(new SSLParameters())
                        .build();

        private static SSLContext unused() {
            try {
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(new KeyManager[0], new TrustManager[0], null);
                return context;
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("every Java has it", e);
            }
        }
    }

    /**
     * HTTP/1.1, since the JDK fails requests beyond a connection's streams in the place of letting
     * them wait.
     */
    static HttpClient of(@Nullable SSLContext tls, List<String> urls) {
        if (urls.stream().noneMatch(url -> url.startsWith("https:"))) {
            return Plain.CLIENT;
        }
        HttpClient.Builder builder =
                HttpClient.newBuilder()
                        .connectTimeout(CONNECT_PATIENCE)
                        .version(HttpClient.Version.HTTP_1_1);
        return (tls == null ? builder : builder.sslContext(tls)).build();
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
