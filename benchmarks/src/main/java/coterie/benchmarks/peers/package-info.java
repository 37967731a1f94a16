/**
 * The other stores with which Coterie is compared. For each, a {@link
 * coterie.benchmarks.peers.ExternalStore} starts three nodes on loopback, and a codec implements
 * enough of its protocol to read and write.
 */
@NullMarked
package coterie.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
