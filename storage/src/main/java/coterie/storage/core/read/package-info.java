/** Reads pages of rows for scans, listings and ranges. Start with {@code PageReader}. */
@NullMarked
package coterie.storage.core.read;

import org.jspecify.annotations.NullMarked;
