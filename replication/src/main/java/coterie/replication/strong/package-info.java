/**
 * Serves strong keys: carries the questions of {@link coterie.replication.register} between nodes,
 * and sees to it that what a replica has promised is durable before it is told.
 *
 * <p>Read {@link coterie.replication.strong.StrongCoordinator}, to which clients' requests come;
 * {@link coterie.replication.strong.KeyProposer}, which changes a key; {@link
 * coterie.replication.strong.StrongReplica}, which keeps this node's registers; and {@link
 * coterie.replication.strong.StrongListing}, by which {@link
 * coterie.replication.request.ListOperation} lists them. Nothing here knows of ordinary keys.
 */
@NullMarked
package coterie.replication.strong;

import org.jspecify.annotations.NullMarked;
