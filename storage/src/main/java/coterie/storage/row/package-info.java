/** What a shard stores: records, hints, the rows of registers, and the marks of pending repairs. */
@NullMarked
package coterie.storage.row;

import org.jspecify.annotations.NullMarked;
