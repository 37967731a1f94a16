package coterie.server;

import java.util.function.Consumer;

/**
 * What the process gives a node.
 *
 * @param cores how many event loops it may have at most, and how many shards a new folder has where
 *     the settings do not say
 * @param overlayBytes the most that gathers in a shard before LMDB takes it over
 * @param version of this build
 * @param broken told of a broken invariant, after which the node is not to be trusted
 * @param farewell told when the node is a member no more, after which it is to be stopped
 * @param wires between the node's shards and its transport
 */
public record ProcessShare(
        int cores,
        long overlayBytes,
        String version,
        Consumer<Throwable> broken,
        Consumer<Farewell> farewell,
        Wires wires) {

    /**
     * The more gathers, the more writes share a page of LMDB, and the longer a start after a crash
     * takes.
     */
    private static final long OVERLAY_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 8, 64L << 20, 256L << 20);

    /** One to whom it makes no difference whether the node is a member. */
    public ProcessShare(int cores, String version, Consumer<Throwable> broken) {
        this(cores, OVERLAY_BYTES, version, broken, _ -> {}, Wires.BARE);
    }

    /** The same, but for who is told that the node is a member no more. */
    public ProcessShare with(Consumer<Farewell> other) {
        return new ProcessShare(cores, overlayBytes, version, broken, other, wires);
    }

    /** The same with other wires. */
    public ProcessShare with(Wires other) {
        return new ProcessShare(cores, overlayBytes, version, broken, farewell, other);
    }

    /** What each of so many nodes gets that share the process. */
    ProcessShare sharedBy(int nodes) {
        int each = Math.max(1, cores / nodes);
        return new ProcessShare(
                each, overlayBytes / nodes / each, version, broken, farewell, wires);
    }
}
