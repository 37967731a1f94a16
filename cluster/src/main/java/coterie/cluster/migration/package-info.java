/**
 * Reads the cluster metadata and replays the metadata log of cluster versions at which no node
 * serves any longer.
 *
 * <p>This code is frozen: every node must compute the same bytes from a stored log as the release
 * that wrote it. Even a new cluster depends on it, because its log begins at version 0.1. {@link
 * coterie.cluster.migration.StoredMetadata} is the only entry point.
 */
@NullMarked
package coterie.cluster.migration;

import org.jspecify.annotations.NullMarked;
