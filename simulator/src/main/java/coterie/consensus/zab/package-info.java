/**
 * ZAB (Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems",
 * 2011). In reading order: {@link coterie.consensus.zab.ZabMessage}, {@link
 * coterie.consensus.zab.ZabFollower}, {@link coterie.consensus.zab.Zab} for discovery, and {@link
 * coterie.consensus.zab.ZabLeader} for synchronisation and broadcast. The code performs no I/O, and
 * runs only in simulations.
 */
@NullMarked
package coterie.consensus.zab;

import org.jspecify.annotations.NullMarked;
