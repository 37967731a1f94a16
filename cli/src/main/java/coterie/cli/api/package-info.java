/** Blocking calls to a cluster through the Java client, and the failures that commands report. */
@NullMarked
package coterie.cli.api;

import org.jspecify.annotations.NullMarked;
