/**
 * Hinted handoff: a node stores writes for an unreachable replica, and delivers them when it
 * returns.
 *
 * <p>Start with {@link coterie.replication.repair.hint.HintWriter}, {@link
 * coterie.replication.repair.hint.HintDelivery} and {@link
 * coterie.replication.repair.hint.HintSession}. {@link
 * coterie.replication.repair.hint.DroppedHintRepair} repairs a replica whose hints were lost. The
 * package does not decide which writes become hints.
 */
@NullMarked
package coterie.replication.repair.hint;

import org.jspecify.annotations.NullMarked;
