package coterie.server;

import java.util.function.Consumer;

/**
 * The resources and callbacks that the hosting process provides to a node.
 *
 * @param cores the maximum number of event loops, and the default number of shards of a new data
 *     directory
 * @param overlayBytes the maximum number of bytes that a shard buffers before they are written to
 *     LMDB
 * @param version the version of this build
 * @param broken called when an invariant is violated, after which the node cannot be trusted
 * @param farewell called when the node is no longer a member, after which it must be stopped
 * @param wires intercepts messages between the node's shards and its transport
 */
public record HostContext(
        int cores,
        long overlayBytes,
        String version,
        Consumer<Throwable> broken,
        Consumer<RemovalNotice> farewell,
        TransportInterceptor wires) {

    /**
     * The more gathers, the more writes share a page of LMDB, and the longer a start after a crash
     * takes.
     */
    private static final long OVERLAY_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 8, 64L << 20, 256L << 20);

    /** One to whom it makes no difference whether the node is a member. */
    public HostContext(int cores, String version, Consumer<Throwable> broken) {
        this(cores, OVERLAY_BYTES, version, broken, _ -> {}, TransportInterceptor.BARE);
    }

    /** The same, but for who is told that the node is a member no more. */
    public HostContext with(Consumer<RemovalNotice> other) {
        return new HostContext(cores, overlayBytes, version, broken, other, wires);
    }

    /** The same with other wires. */
    public HostContext with(TransportInterceptor other) {
        return new HostContext(cores, overlayBytes, version, broken, farewell, other);
    }

    /** What each of so many nodes gets that share the process. */
    HostContext sharedBy(int nodes) {
        int each = Math.max(1, cores / nodes);
        return new HostContext(each, overlayBytes / nodes / each, version, broken, farewell, wires);
    }
}
