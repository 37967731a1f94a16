package coterie.cluster.metadata;

/**
 * A host and port on which a node listens.
 *
 * @param host a name or an address of 1 to 255 characters; an IPv6 address has no brackets
 * @param port 0 to 65,535, where 0 lets the system choose
 */
public record HostPort(String host, int port) {

    private static final int MAX_PORT = 65_535;
    private static final int MAX_HOST_LENGTH = 255;

    /**
     * @throws IllegalArgumentException if the host's length or the port is out of range
     */
    public HostPort {
        if (host.isEmpty() || host.length() > MAX_HOST_LENGTH || port < 0 || port > MAX_PORT) {
            throw new IllegalArgumentException("'" + host + ":" + port + "' is not HOST:PORT");
        }
    }

    /**
     * Parses {@code HOST:PORT}. An IPv6 address must be in brackets, as in {@code [::1]:7101}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static HostPort parse(String text) {
        int colon = text.lastIndexOf(':');
        String port = text.substring(colon + 1);
        String host = text.substring(0, Math.max(colon, 0));
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not HOST:PORT; an IPv6 address goes in brackets");
        }
        if (host.isEmpty() || !port.matches("[0-9]{1,5}")) {
            throw new IllegalArgumentException("'" + text + "' is not HOST:PORT");
        }
        return new HostPort(host, Integer.parseInt(port));
    }

    /**
     * Whether the host is a wildcard such as 0.0.0.0, which a node can bind to but cannot
     * advertise.
     */
    public boolean isWildcard() {
        return host.matches("0\\.0\\.0\\.0|[0:]*:[0:]*");
    }

    /** {@code HOST:PORT}, with brackets around an IPv6 address. */
    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
