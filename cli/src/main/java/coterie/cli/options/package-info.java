/** Options and arguments that several commands share. */
@NullMarked
package coterie.cli.options;

import org.jspecify.annotations.NullMarked;
