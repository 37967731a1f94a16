/** Tests of the packages and deployment files. */
@NullMarked
package coterie.packaging;

import org.jspecify.annotations.NullMarked;
