/**
 * Consistent hashing and membership, which determine the nodes that store each key.
 *
 * <p>Reading order: {@link coterie.ring.Ring}, {@link coterie.ring.PreferenceList}, {@link
 * coterie.ring.Key}, {@link coterie.ring.Partitioner}, {@link coterie.ring.PartitionAssigner}.
 *
 * <p>The package consists of immutable values and pure functions. It is independent of time,
 * threads, messages, storage and failure detection, and imports only the JDK, JSpecify and hash4j.
 */
@NullMarked
package coterie.ring;

import org.jspecify.annotations.NullMarked;
