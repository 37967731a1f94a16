/**
 * Other stores, to compare Coterie with: how three nodes of each are started on loopback ({@link
 * coterie.benchmarks.peers.Peer}), and as much of its protocol as a read and a write take.
 */
@NullMarked
package coterie.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
