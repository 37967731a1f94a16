/**
 * Causality tracking with dotted version vectors: which writes supersede which, and how replicas
 * merge.
 *
 * <p>Reading order: {@link coterie.storage.version.Dot}, {@link
 * coterie.storage.version.CausalContext}, {@link coterie.storage.version.Siblings}. These are pure
 * values, independent of encodings, disks, clocks and nodes.
 */
@NullMarked
package coterie.storage.version;

import org.jspecify.annotations.NullMarked;
