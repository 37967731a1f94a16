package coterie.storage.core.tables;

import coterie.ring.Key;
import coterie.storage.merkle.TreeContribution;
import org.jspecify.annotations.Nullable;

/**
 * What a row adds to its table's Merkle trees.
 *
 * @param contribution null if the row is corrupt
 * @param bytes the size of its values
 */
public record DigestedRow(Key key, @Nullable TreeContribution contribution, long bytes) {}
