package coterie.server;

import java.util.function.Consumer;

/**
 * The resources and callbacks that the hosting process provides to a node.
 *
 * @param cores the maximum number of event loops, and the default number of shards of a new data
 *     directory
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

    /**
     * The more gathers, the more writes share a page of LMDB, and the longer a start after a crash
     * takes.
     */
    private static final long DEFAULT_MEMTABLE_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 8, 64L << 20, 256L << 20);

    /** One to whom it makes no difference whether the node is a member. */
    public HostContext(int cores, String version, Consumer<Throwable> onFatalError) {
        this(
                cores,
                DEFAULT_MEMTABLE_BYTES,
                version,
                onFatalError,
                _ -> {},
                TransportInterceptor.NONE);
    }

    /** The same, but for who is told that the node is a member no more. */
    public HostContext with(Consumer<RemovalNotice> replacement) {
        return new HostContext(
                cores, memtableBytes, version, onFatalError, replacement, interceptor);
    }

    /** The same with other wires. */
    public HostContext with(TransportInterceptor replacement) {
        return new HostContext(cores, memtableBytes, version, onFatalError, onRemoval, replacement);
    }

    /** What each of so many nodes gets that share the process. */
    HostContext perNodeShare(int nodeCount) {
        int coresPerNode = Math.max(1, cores / nodeCount);
        return new HostContext(
                coresPerNode,
                memtableBytes / nodeCount / coresPerNode,
                version,
                onFatalError,
                onRemoval,
                interceptor);
    }
}
