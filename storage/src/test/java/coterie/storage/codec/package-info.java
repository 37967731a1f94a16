/** Tests the binary formats against golden files and with corrupted input. */
@NullMarked
package coterie.storage.codec;

import org.jspecify.annotations.NullMarked;
