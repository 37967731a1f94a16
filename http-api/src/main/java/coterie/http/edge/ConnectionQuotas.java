package coterie.http.edge;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.storage.memory.NodeMemory;
import coterie.storage.memory.Quota;
import coterie.telemetry.Meters;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Divides the node's memory for connections among the addresses of its clients. Thread-safe. */
final class ConnectionQuotas {
    private final ClientLimits limits;
    private final NodeMemory memory;

    /** An entry lives as long as a connection refers to it. */
    private final Cache<InetAddress, Quota> shares =
            Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

    ConnectionQuotas(ClientLimits limits, NodeMemory memory, Meters meters) {
        this.limits = limits;
        this.memory = memory;
        meters.gauge(
                "coterie.http.connection.bytes",
                "Heap of client connections, their streams and their waiting requests",
                memory.connections()::used);
    }

    /** A trusted proxy's connections belong to all of its clients, so it has no share. */
    Quota quotaOf(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress remote
                        && !limits.trustedProxies().contains(remote.getAddress())
                ? shares.get(
                        remote.getAddress(),
                        _ -> memory.connections().newShare(limits.clientPercent(), 1))
                : memory.connections();
    }

    Quota headers() {
        return memory.headers();
    }
}
