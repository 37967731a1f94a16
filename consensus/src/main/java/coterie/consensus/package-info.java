/**
 * The API of the replicated log.
 *
 * <p>Start with {@link coterie.consensus.ReplicatedLog}, through which a node participates, and the
 * {@link coterie.consensus.Effects} that it returns. Entries are applied to a {@link
 * coterie.consensus.StateMachine}, and a {@link coterie.consensus.LogNotification} reports chosen
 * entries and confirmed leadership. A log holds one {@link coterie.consensus.Entry} in each {@link
 * coterie.consensus.LogSlot}, and a {@link coterie.consensus.Snapshot} replaces the oldest entries.
 *
 * <p>This package is independent of the consensus protocol.
 */
@NullMarked
package coterie.consensus;

import org.jspecify.annotations.NullMarked;
