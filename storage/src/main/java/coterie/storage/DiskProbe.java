package coterie.storage;

/**
 * The result of a small synced write that tests a shard's disk.
 *
 * @param hasFailed whether it ended with an I/O error other than a lack of space
 */
public record DiskProbe(long durationNanos, boolean hasFailed) {}
