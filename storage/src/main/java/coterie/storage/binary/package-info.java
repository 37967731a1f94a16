/** The reader and writer of numbers, texts and bytes on which all binary formats are built. */
@NullMarked
package coterie.storage.binary;

import org.jspecify.annotations.NullMarked;
