package coterie.http.edge;

import io.netty.util.NetUtil;
import io.vertx.core.net.SocketAddress;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The proxies whose {@code X-Forwarded-For} header identifies the client. */
public record TrustedProxies(List<Network> networks) {

    public static final TrustedProxies NONE = new TrustedProxies(List.of());

    static final String HEADER = "X-Forwarded-For";

    /** Some load balancers append the client's port. */
    private static final Pattern WITH_PORT = Pattern.compile("([0-9.]+|\\[.+]):[0-9]{1,5}");

    /** The addresses that differ from {@code first} only in their last {@code hostBits} bits. */
    public record Network(InetAddress first, int hostBits) {

        boolean contains(InetAddress address) {
            return address.getAddress().length == first.getAddress().length
                    && bits(address).xor(bits(first)).bitLength() <= hostBits;
        }
    }

    /**
     * Parses addresses and CIDR networks, separated by commas.
     *
     * @throws IllegalArgumentException naming the invalid entry
     */
    public static TrustedProxies parse(String list) {
        return list.isBlank()
                ? NONE
                : new TrustedProxies(
                        Arrays.stream(list.split(",", -1))
                                .map(entry -> parseNetwork(entry.strip()))
                                .toList());
    }

    private static Network parseNetwork(String entry) {
        String[] parts = entry.split("/", 2);
        InetAddress first = NetUtil.createInetAddressFromIpAddressString(parts[0]);
        if (first == null) {
            throw new IllegalArgumentException(
                    "has '"
                            + entry
                            + "', which is not an IP address or a network like 10.0.1.0/24");
        }
        if (parts.length == 1) {
            return new Network(first, 0);
        }
        int length = first.getAddress().length * Byte.SIZE;
        // With a prefix of 0, every client could choose its own address.
        if (!parts[1].matches("[1-9][0-9]{0,2}") || Integer.parseInt(parts[1]) > length) {
            throw new IllegalArgumentException(
                    "has '" + entry + "', whose prefix length must be 1 to " + length);
        }
        return new Network(first, length - Integer.parseInt(parts[1]));
    }

    private static BigInteger bits(InetAddress address) {
        return new BigInteger(1, address.getAddress());
    }

    boolean contains(SocketAddress peer) {
        InetAddress address =
                networks.isEmpty()
                        ? null
                        : NetUtil.createInetAddressFromIpAddressString(peer.hostAddress());
        return address != null && contains(address);
    }

    boolean contains(InetAddress address) {
        return networks.stream().anyMatch(network -> network.contains(address));
    }

    /**
     * Finds the client in the header lines that a trusted proxy sent, or returns null. Each proxy
     * appends the address of its own peer, so anything before the last untrusted entry may be
     * forged.
     */
    @Nullable InetAddress clientIn(List<String> headerLines) {
        String[] hops = String.join(",", headerLines).split(",", -1);
        InetAddress client = null;
        for (int i = hops.length - 1; i >= 0 && (client == null || contains(client)); i--) {
            String hop = hops[i].strip();
            Matcher withPort = WITH_PORT.matcher(hop);
            InetAddress address =
                    NetUtil.createInetAddressFromIpAddressString(
                            withPort.matches() ? withPort.group(1) : hop);
            if (address == null) {
                break;
            }
            client = address;
        }
        return client;
    }
}
