/**
 * Runs processes in virtual time. {@link coterie.storage.testkit.VirtualTime} is the event queue,
 * and {@link coterie.cluster.testkit.FakeEnvironment} is one process's view of it. The simulator
 * compiles this package too, so it must not use JUnit.
 */
@NullMarked
package coterie.cluster.testkit;

import org.jspecify.annotations.NullMarked;
