/**
 * Runs nodes in virtual time. {@link coterie.storage.testkit.VirtualTime} is the event queue,
 * {@link coterie.replication.testkit.FakeEnvironment} is one process's view of it, and {@link
 * coterie.replication.testkit.ScriptedCluster} is a cluster whose messages a test controls.
 *
 * <p>Nodes never use this package. It is in the main sources because the simulator needs it as well
 * as the tests.
 */
@NullMarked
package coterie.replication.testkit;

import org.jspecify.annotations.NullMarked;
