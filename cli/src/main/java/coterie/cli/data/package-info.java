/** Commands that read and write keys. */
@NullMarked
package coterie.cli.data;

import org.jspecify.annotations.NullMarked;
