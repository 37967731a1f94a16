/** The {@code lock} command, which runs a program while it holds a lock. */
@NullMarked
package coterie.cli.data.lock;

import org.jspecify.annotations.NullMarked;
