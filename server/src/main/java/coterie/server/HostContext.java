package coterie.server;

import coterie.config.Settings;
import java.util.function.Consumer;

/**
 * The resources and callbacks that the hosting process provides to a node.
 *
 * @param cores the maximum number of event loops, which also decides the default number of shards
 * @param memtableBytes the maximum number of bytes that a shard buffers before they are written to
 *     LMDB
 * @param version the version of this build
 * @param onFatalError called when an invariant is violated, after which the node cannot be trusted
 * @param onRemoval called when the node is no longer a member, after which it must be stopped
 * @param interceptor intercepts messages between the node's shards and its transport
 */
public record HostContext(
        int cores,
        long memtableBytes,
        String version,
        Consumer<Throwable> onFatalError,
        Consumer<RemovalNotice> onRemoval,
        TransportInterceptor interceptor) {

    /** A larger memtable lets more writes share an LMDB page, but makes crash recovery slower. */
    private static final long DEFAULT_MEMTABLE_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 8, 64L << 20, 256L << 20);

    /** Creates a context that ignores the node's removal from the cluster. */
    public HostContext(int cores, String version, Consumer<Throwable> onFatalError) {
        this(
                cores,
                DEFAULT_MEMTABLE_BYTES,
                version,
                onFatalError,
                _ -> {},
                TransportInterceptor.NONE);
    }

    /** Returns a copy with another removal listener. */
    public HostContext with(Consumer<RemovalNotice> replacement) {
        return new HostContext(
                cores, memtableBytes, version, onFatalError, replacement, interceptor);
    }

    public HostContext with(TransportInterceptor replacement) {
        return new HostContext(cores, memtableBytes, version, onFatalError, onRemoval, replacement);
    }

    /** Returns one node's share of the cores and memory, when several nodes run in this process. */
    public HostContext perNodeShare(int nodeCount) {
        int coresPerNode = Math.max(1, cores / nodeCount);
        return new HostContext(
                coresPerNode,
                memtableBytes / nodeCount / Settings.Storage.defaultShards(coresPerNode),
                version,
                onFatalError,
                onRemoval,
                interceptor);
    }
}
