/**
 * The primitives for reading and writing numbers, strings and bytes, which all binary formats use.
 */
@NullMarked
package coterie.storage.binary;

import org.jspecify.annotations.NullMarked;
