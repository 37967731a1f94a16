/**
 * A YCSB binding. {@link coterie.ycsb.CoterieDB} translates YCSB's calls for a {@code Table}, and
 * {@link coterie.ycsb.Main} runs YCSB with it.
 */
@NullMarked
package coterie.ycsb;

import org.jspecify.annotations.NullMarked;
