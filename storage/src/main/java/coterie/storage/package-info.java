/**
 * The storage API through which a replica stores its records and its hints for other nodes, and the
 * updates that change them.
 *
 * <p>Reading order: {@link coterie.storage.version.Siblings}, {@link
 * coterie.storage.CoordinatedWrite}, {@link coterie.storage.Merge}, {@link coterie.storage.Slot},
 * {@link coterie.storage.StoreHint}, {@link coterie.storage.PendingRepair}, {@link
 * coterie.storage.RegisterRowUpdate}, {@link coterie.storage.StorageEngine}. This package is
 * independent of LMDB, files, threads and other nodes. The engine is in {@code core}, and its disk
 * and threads are in {@code lmdb}. Readers of older formats are in {@code migration}.
 */
@NullMarked
package coterie.storage;

import org.jspecify.annotations.NullMarked;
