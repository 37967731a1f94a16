/** Reads the pages below {@code docs/}, so that tests can check them against the code. */
@NullMarked
package coterie.manual;

import org.jspecify.annotations.NullMarked;
