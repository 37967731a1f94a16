/** What the engine needs from its host: threads, settings, and the free space of its disk. */
@NullMarked
package coterie.storage.core.runtime;

import org.jspecify.annotations.NullMarked;
