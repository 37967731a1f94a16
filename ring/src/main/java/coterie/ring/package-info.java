/**
 * Consistent hashing and membership, which determine the nodes that store each key.
 *
 * <p>Reading order: {@link coterie.ring.Ring}, {@link coterie.ring.PreferenceList}, {@link
 * coterie.ring.Key}, {@link coterie.ring.Partitioner}, {@link coterie.ring.PartitionAssigner}.
 *
 * <p>The package consists of immutable values and pure functions. It is independent of time,
 * threads, messages, storage and failure detection, and imports only the JDK, JSpecify and hash4j.
 *
 * <p>{@code PartitionAssigner} fixes the spacing of owners one partition at a time. Only if that
 * fails does it deal out all partitions again, keeping as many owners as it can.
 *
 * <p>An entry of {@code MissedChanges} ends in two steps. First, all former replicas hand over
 * their records. Then the skipped member compares the partitions with all their replicas, and
 * reports that to the metadata log. The member stores nothing about this, so its crashes do not
 * matter.
 */
@NullMarked
package coterie.ring;

import org.jspecify.annotations.NullMarked;
