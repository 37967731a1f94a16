/**
 * The changes that a shard can apply to a key. Each is a pure function of what is stored. Start
 * with {@code CoordinatedWrite}, {@code Merge} and {@code Slot}.
 */
@NullMarked
package coterie.storage.update;

import org.jspecify.annotations.NullMarked;
