/**
 * Decides which request a client sends next, for which key, and when. Start with {@code Workload}.
 */
@NullMarked
package coterie.benchmarks.load.workload;

import org.jspecify.annotations.NullMarked;
