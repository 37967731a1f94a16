/**
 * Tests of collections, expiry, feeds, maps, sessions, large values and tracing on running
 * clusters.
 */
@NullMarked
package coterie.cli.endtoend.features;

import org.jspecify.annotations.NullMarked;
