package coterie.cluster.transport;

import coterie.cluster.metadata.HostPort;
import io.netty.util.NetUtil;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Resolves host names outside the event loops, because the system's resolver blocks. Each name in
 * progress has one thread, so a slow name delays no other. Thread-safe.
 */
public final class NameLookup {

    /** Uses the system's resolver. */
    public static final NameLookup SYSTEM = new NameLookup(InetAddress::getByName);

    /** Finds a name's address, and may block. */
    @FunctionalInterface
    interface Resolver {
        InetAddress resolve(String name) throws UnknownHostException;
    }

    private final Resolver resolver;
    private final Map<String, CompletableFuture<String>> inProgress = new ConcurrentHashMap<>();

    NameLookup(Resolver resolver) {
        this.resolver = resolver;
    }

    /**
     * Stops the JVM from caching addresses for 30 s and failures for 10 s, which would hide a
     * member that has moved. It has an effect only before the process's first lookup.
     */
    public static void disableCaching() {
        Security.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }

    /**
     * Returns the endpoint with its host resolved to an IP address. A lookup completes on the given
     * context.
     */
    public Future<HostPort> resolve(HostPort endpoint, Context context) {
        String host = endpoint.host();
        if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
            return Future.succeededFuture(endpoint);
        }
        CompletableFuture<String> newLookup = new CompletableFuture<>();
        CompletableFuture<String> existingLookup = inProgress.putIfAbsent(host, newLookup);
        if (existingLookup == null) {
            Thread.ofPlatform()
                    .daemon()
                    .name("resolve-" + host)
                    .start(() -> lookUp(host, newLookup));
        }
        return Future.fromCompletionStage(
                        existingLookup == null ? newLookup : existingLookup, context)
                .map(address -> new HostPort(address, endpoint.port()));
    }

    private void lookUp(String host, CompletableFuture<String> result) {
        try {
            String address = resolver.resolve(host).getHostAddress();
            inProgress.remove(host);
            result.complete(address);
        } catch (UnknownHostException | RuntimeException e) {
            inProgress.remove(host);
            result.completeExceptionally(e);
        }
    }
}
