/** Commands that recover a cluster from permanent loss. */
@NullMarked
package coterie.cli.recovery;

import org.jspecify.annotations.NullMarked;
