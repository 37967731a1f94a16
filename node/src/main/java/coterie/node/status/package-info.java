/**
 * What operators see of one node. {@link coterie.node.status.NodeSnapshot} has the figures of all
 * its shards, and {@link coterie.node.status.RepairService} provides it. Their encoding is unknown
 * here.
 */
@NullMarked
package coterie.node.status;

import org.jspecify.annotations.NullMarked;
