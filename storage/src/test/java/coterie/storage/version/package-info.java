/** Tests of the algebraic properties of dots, causal contexts and siblings. */
@NullMarked
package coterie.storage.version;

import org.jspecify.annotations.NullMarked;
