/** Tests of client libraries against running clusters. */
@NullMarked
package coterie.cli.endtoend.clients;

import org.jspecify.annotations.NullMarked;
