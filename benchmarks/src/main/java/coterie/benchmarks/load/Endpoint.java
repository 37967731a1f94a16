package coterie.benchmarks.load;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.MalformedURLException;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.net.URL;

/** The HTTP address of one node. */
public record Endpoint(String host, int port) {
    private static final int DEFAULT_PORT = 80;

    /**
     * Parses {@code http://HOST:PORT} or {@code HOST:PORT}.
     *
     * @throws IllegalArgumentException if the text has neither form
     */
    public static Endpoint parse(String url) {
        try {
            URL parsed = URI.create(url.contains("://") ? url : "http://" + url).toURL();
            if (parsed.getProtocol().equals("http") && !parsed.getHost().isEmpty()) {
                return new Endpoint(
                        parsed.getHost(), parsed.getPort() < 0 ? DEFAULT_PORT : parsed.getPort());
            }
        } catch (MalformedURLException e) {
            throw new IllegalArgumentException(invalidAddressMessage(url), e);
        }
        throw new IllegalArgumentException(invalidAddressMessage(url));
    }

    private static String invalidAddressMessage(String url) {
        return "an address must be http://HOST:PORT, not " + url;
    }

    public InetSocketAddress address() {
        return new InetSocketAddress(host, port);
    }

    URI resolve(String path) {
        return URI.create("http://" + this + path);
    }

    /**
     * Whether this is an address of the local machine.
     *
     * @throws SocketException if the network interfaces cannot be read
     */
    boolean isLocal() throws SocketException {
        InetAddress resolved = address().getAddress();
        return resolved != null && NetworkInterface.getByInetAddress(resolved) != null;
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
