/** The reads that return a page of many rows. Start with {@code Scan} and {@code Page}. */
@NullMarked
package coterie.storage.scan;

import org.jspecify.annotations.NullMarked;
