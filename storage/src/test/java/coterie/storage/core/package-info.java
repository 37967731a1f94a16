/** Tests of the storage engine's parts. Those of the whole engine are in the simulator module. */
@NullMarked
package coterie.storage.core;

import org.jspecify.annotations.NullMarked;
