/**
 * Records what a simulated cluster has done, and checks it against the guarantees. Start with
 * {@code Rule} and {@code KeyGuarantees}.
 *
 * <p>Each {@code Rule} has a {@code PlantedFault}. The seed that exposes a fault also runs without
 * it, and fails if the product has the same bug. The following checks are in the test sources.
 */
@NullMarked
package coterie.simulator.check;

import org.jspecify.annotations.NullMarked;
