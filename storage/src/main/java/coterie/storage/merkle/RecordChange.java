package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * A committed change to one record, as input for the Merkle trees.
 *
 * @param before the record's previous contribution, or null if it was missing or unreadable
 * @param after its new contribution, or null if it was removed
 * @param wasCorrupt whether the previous record failed its checksum
 */
public record RecordChange(
        PartitionId partition,
        Key key,
        @Nullable TreeContribution before,
        @Nullable TreeContribution after,
        boolean wasCorrupt) {}
