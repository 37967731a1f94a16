package coterie.storage;

/**
 * Corruption that a shard cannot repair in place.
 *
 * @param problem what is wrong with the shard's data file
 * @param mayHoldOnlyCopy whether the shard is known to have had records that were written with N =
 *     1
 */
public record ShardCorruption(String problem, boolean mayHoldOnlyCopy) {}
