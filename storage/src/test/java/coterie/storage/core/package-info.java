/** Tests of the storage engine and its parts, on a simulated disk and in virtual time. */
@NullMarked
package coterie.storage.core;

import org.jspecify.annotations.NullMarked;
