/**
 * The other stores with which Coterie is compared. For each, an {@link
 * coterie.benchmarks.peers.ExternalStore} starts the nodes on loopback, and a {@link
 * coterie.benchmarks.load.StoreDriver} sends the requests with the store's own Java driver. No
 * other package uses those drivers. Coterie's Java client is measured in the same way.
 */
@NullMarked
package coterie.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
