package coterie.storage.memory;

/**
 * The heap that a node's requests may hold. Each use has the same limit, so that none can starve
 * the others, and all draw on one pool.
 *
 * <p>New work is admitted while the pool is below one and a half limits. Messages between nodes may
 * fill it to two, because they complete work that was already admitted.
 *
 * <p>Connections, headers, the waiters at replicas and the two caches of maps count towards the
 * pool too, but only their own limits reject them. Large requests therefore cannot keep a client
 * from connecting.
 */
public final class NodeMemory {
    /** A limit that is set very low still leaves room for about a thousand connections. */
    private static final long MIN_CONNECTION_LIMIT_BYTES = 16 << 20;

    private final long limitBytes;
    private final Quota connections;
    private final Quota headers = new Quota("request header bytes", Long.MAX_VALUE);
    private final Quota waiters = new Quota("waiter bytes", Long.MAX_VALUE);
    private final Quota bodies;
    private final Quota responses;
    private final Quota records;
    private final Quota items;
    private final Quota messages;
    private final Quota decodedMaps;
    private final Quota renderedMaps;

    public NodeMemory(long limitBytes) {
        long admissionBytes = limitBytes + limitBytes / 2;
        this.limitBytes = limitBytes;
        this.connections =
                new Quota("connection bytes", Math.max(limitBytes, MIN_CONNECTION_LIMIT_BYTES));
        this.bodies =
                new Quota("request body bytes", limitBytes, null, this::usedBytes, admissionBytes);
        this.responses =
                new Quota("response bytes", limitBytes, null, this::usedBytes, admissionBytes);
        this.records = new Quota("record bytes", limitBytes, null, this::usedBytes, admissionBytes);
        this.items = new Quota("item bytes", limitBytes, null, this::usedBytes, admissionBytes);
        this.messages =
                new Quota("message bytes", limitBytes, null, this::usedBytes, 2 * limitBytes);
        this.decodedMaps = new Quota("decoded map bytes", limitBytes / 8);
        this.renderedMaps = new Quota("rendered map bytes", limitBytes / 32);
    }

    /** Client connections, their HTTP/2 streams, and their requests that wait. */
    public Quota connections() {
        return connections;
    }

    /** The headers of requests. The HTTP server limits them. */
    public Quota headers() {
        return headers;
    }

    /** The watches and feeds that wait at this node's replicas. Each shard limits their number. */
    public Quota waiters() {
        return waiters;
    }

    /** The bodies of requests, and what they are parsed into. */
    public Quota bodies() {
        return bodies;
    }

    /** The results that are being collected, or wait to be rendered or sent. */
    public Quota responses() {
        return responses;
    }

    /** The records that reads, writes and repairs hold while they wait for replicas. */
    public Quota records() {
        return records;
    }

    /** The decoded requests and items of the DynamoDB API. */
    public Quota items() {
        return items;
    }

    /** The messages that wait to be sent to a peer, or that are being received. */
    public Quota messages() {
        return messages;
    }

    /** The records of recently read maps, which the shards keep decoded. */
    public Quota decodedMaps() {
        return decodedMaps;
    }

    /** The JSON of recently read maps. */
    public Quota renderedMaps() {
        return renderedMaps;
    }

    public long usedBytes() {
        // Connections may exceed a very low limit, and would then leave no room for any request.
        return Math.min(connections.used(), limitBytes)
                + headers.used()
                + waiters.used()
                + bodies.used()
                + responses.used()
                + records.used()
                + items.used()
                + messages.used()
                + decodedMaps.used()
                + renderedMaps.used();
    }
}
