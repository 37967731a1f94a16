package coterie.storage;

/**
 * Corruption that a shard cannot repair in place.
 *
 * @param problem what is wrong with the shard's data file
 * @param isReadError whether the disk failed to read it, which may be temporary
 */
public record ShardCorruption(String problem, boolean isReadError) {}
