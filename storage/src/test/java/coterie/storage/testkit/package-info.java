/**
 * The storage engine on a simulated disk, which can tear, lose and fail writes. Start with {@link
 * coterie.storage.testkit.SimulatedShard}.
 *
 * <p>Nodes never use this package. It is in the main sources because the simulator needs it as well
 * as the tests.
 */
@NullMarked
package coterie.storage.testkit;

import org.jspecify.annotations.NullMarked;
