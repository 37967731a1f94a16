/**
 * Compares two-phase commit, three-phase commit and Coterie's transactions when a coordinator
 * fails. Start with {@link coterie.simulator.commit.CommitDemo}.
 */
@NullMarked
package coterie.simulator.commit;

import org.jspecify.annotations.NullMarked;
