/**
 * Stores the registers of strong keys on one replica, and answers proposers. Start with {@code
 * StrongReplica}.
 */
@NullMarked
package coterie.features.strong.replica;

import org.jspecify.annotations.NullMarked;
