/**
 * Hinted handoff: a node stores writes for an unreachable replica, and delivers them when it
 * returns.
 *
 * <p>Start with {@link coterie.replication.hint.HintWriter}, {@link
 * coterie.replication.hint.HintDelivery} and {@link coterie.replication.hint.HintSession}. {@link
 * coterie.replication.repair.DroppedHintRepair} repairs a replica whose hints were lost. The
 * package does not decide which writes become hints.
 */
@NullMarked
package coterie.replication.hint;

import org.jspecify.annotations.NullMarked;
