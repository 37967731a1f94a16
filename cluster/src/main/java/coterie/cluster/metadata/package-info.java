/**
 * The cluster metadata (members, ring, addresses, disks and bucket properties), and the commands
 * that change it.
 *
 * <p>Start with {@link coterie.cluster.metadata.ClusterMetadata}, then {@link
 * coterie.cluster.metadata.Command}. Each {@code *Rules} class applies the commands of one subject.
 * The package has only values and pure functions, and is independent of the consensus protocol.
 */
@NullMarked
package coterie.cluster.metadata;

import org.jspecify.annotations.NullMarked;
