/**
 * Maps of counters, sets, registers and flags. A map is stored under one key, with one sibling for
 * each entry.
 */
@NullMarked
package coterie.storage.map;

import org.jspecify.annotations.NullMarked;
