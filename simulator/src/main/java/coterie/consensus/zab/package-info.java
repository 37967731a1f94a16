/**
 * ZAB (Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems",
 * 2011). In reading order: {@link coterie.consensus.zab.ZabMessage}, {@code Follower}, {@link
 * coterie.consensus.zab.Zab} for discovery, {@code Leader} for synchronisation and broadcast. It is
 * pure, and runs in the simulators alone.
 */
@NullMarked
package coterie.consensus.zab;

import org.jspecify.annotations.NullMarked;
