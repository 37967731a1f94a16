/** Standard output, text tables, and descriptions of ring changes. */
@NullMarked
package coterie.cli.output;

import org.jspecify.annotations.NullMarked;
