/** Commands that import and export data. */
@NullMarked
package coterie.cli.transfer;

import org.jspecify.annotations.NullMarked;
