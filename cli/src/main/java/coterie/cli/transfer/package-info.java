/** Commands that import, export, back up and restore data. */
@NullMarked
package coterie.cli.transfer;

import org.jspecify.annotations.NullMarked;
