/** Tests against the builds and stored data of earlier releases. */
@NullMarked
package coterie.cli.endtoend.upgrade;

import org.jspecify.annotations.NullMarked;
