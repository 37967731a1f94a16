/**
 * A log on which the members agree, as its users see it.
 *
 * <p>Read {@link coterie.consensus.ReplicatedLog}, through which a node takes part, and {@link
 * coterie.consensus.Effects}, which it returns; then {@link coterie.consensus.StateMachine}, to
 * which the entries are applied, and {@link coterie.consensus.Notice}: what was agreed on, and who
 * surely leads. The rest is what a log holds: an {@link coterie.consensus.Entry} in each {@link
 * coterie.consensus.LogSlot}, and a {@link coterie.consensus.Snapshot} in place of the first ones.
 *
 * <p>How the members come to agree is not known here.
 */
@NullMarked
package coterie.consensus;

import org.jspecify.annotations.NullMarked;
