/**
 * What a shard gets from its surroundings: clocks, timers, the network and the rest of its node.
 * The simulator replaces these, so that a run can be repeated from its seed. Start with {@code
 * Environment}.
 */
@NullMarked
package coterie.cluster.environment;

import org.jspecify.annotations.NullMarked;
