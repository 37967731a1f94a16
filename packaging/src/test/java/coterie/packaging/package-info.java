/** Tests of what the build has packed, used as an operator would. */
@NullMarked
package coterie.packaging;

import org.jspecify.annotations.NullMarked;
