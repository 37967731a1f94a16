package coterie.http.edge;

import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import io.netty.util.NetUtil;
import io.vertx.core.net.HostAndPort;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects unknown names in the {@code Host} header. After DNS rebinding, a web page has this node's
 * origin, and only that header reveals it.
 *
 * @param names the names that are accepted besides addresses and local names; {@code *} is any
 * @param isUnconditional whether to check even requests that a token, TLS or a proxy vouches for
 */
public record HostCheck(Set<String> names, boolean isUnconditional) {

    /** An attacker cannot register names with these endings in public DNS. */
    private static final List<String> LOCAL_SUFFIXES =
            List.of(".localhost", ".localdomain", ".internal", ".svc", ".cluster.local");

    public HostCheck {
        names = names.stream().map(HostCheck::normalize).collect(Collectors.toUnmodifiableSet());
    }

    HostCheck withNames(Collection<String> more) {
        return new HostCheck(
                Stream.concat(names.stream(), more.stream()).collect(Collectors.toSet()),
                isUnconditional);
    }

    /**
     * @throws RequestRejectedException if the request may come from a page with another name
     */
    void check(@Nullable HostAndPort authority) {
        if (authority == null || accepts(normalize(authority.host()))) {
            return;
        }
        throw new RequestRejectedException(
                Problem.of(
                        ProblemCode.FORBIDDEN,
                        "Host is '"
                                + authority.host()
                                + "', which is not a name of this node, so the request may come from"
                                + " a web page through DNS rebinding; use the node's address, or add"
                                + " the name to its setting connections.host-names"));
    }

    private boolean accepts(String host) {
        return NetUtil.isValidIpV4Address(host)
                || host.startsWith("[")
                || !host.contains(".")
                || names.contains(host)
                || names.contains("*")
                || LOCAL_SUFFIXES.stream().anyMatch(host::endsWith);
    }

    private static String normalize(String host) {
        String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        return name.toLowerCase(Locale.ROOT);
    }
}
