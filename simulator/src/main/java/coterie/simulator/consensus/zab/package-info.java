/**
 * ZAB (Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems",
 * 2011). In reading order: {@link coterie.simulator.consensus.zab.ZabMessage}, {@link
 * coterie.simulator.consensus.zab.ZabFollower}, {@link coterie.simulator.consensus.zab.Zab} for
 * discovery, and {@link coterie.simulator.consensus.zab.ZabLeader} for synchronisation and
 * broadcast. The code performs no I/O, and runs only in simulations.
 */
@NullMarked
package coterie.simulator.consensus.zab;

import org.jspecify.annotations.NullMarked;
