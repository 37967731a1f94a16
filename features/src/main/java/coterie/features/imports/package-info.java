/** Stores the keys of an import or a restore, by ordinary reads and writes. */
@NullMarked
package coterie.features.imports;

import org.jspecify.annotations.NullMarked;
