/** Maps of counters, sets, registers and flags, stored as keys whose siblings are their entries. */
@NullMarked
package coterie.storage.map;

import org.jspecify.annotations.NullMarked;
