package coterie.storage.memory;

/**
 * The heap that a node's requests may hold. Each use has the same limit, so that none can starve
 * the others, and all draw on one pool.
 *
 * <p>New work is admitted while the pool is below one and a half limits. Messages between nodes may
 * fill it to two, because they complete work that was already admitted.
 *
 * <p>The two caches of maps count towards the pool too, but have small limits of their own.
 */
public final class NodeMemory {
    private final Quota bodies;
    private final Quota responses;
    private final Quota records;
    private final Quota items;
    private final Quota messages;
    private final Quota decodedMaps;
    private final Quota renderedMaps;

    public NodeMemory(long limitBytes) {
        long admissionBytes = limitBytes + limitBytes / 2;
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
        return bodies.used()
                + responses.used()
                + records.used()
                + items.used()
                + messages.used()
                + decodedMaps.used()
                + renderedMaps.used();
    }
}
