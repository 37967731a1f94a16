/**
 * Readers of stored formats that neither this release nor the previous one writes. They convert
 * bytes to a current format, and know nothing of the running engine.
 */
@NullMarked
package coterie.storage.migration;

import org.jspecify.annotations.NullMarked;
