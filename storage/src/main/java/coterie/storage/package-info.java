/**
 * The storage API through which a replica stores its records and its hints for other nodes, which
 * are in {@code row}. {@code update} has the changes to them, and {@code scan} the reads of many.
 *
 * <p>Reading order: {@link coterie.storage.version.Siblings}, {@link
 * coterie.storage.update.CoordinatedWrite}, {@link coterie.storage.update.Merge}, {@link
 * coterie.storage.update.Slot}, {@link coterie.storage.update.StoreHint}, {@link
 * coterie.storage.row.PendingRepair}, {@link coterie.storage.RegisterRowUpdate}, {@link
 * coterie.storage.StorageEngine}. This package is independent of LMDB, files, threads and other
 * nodes. The engine is in {@code core}, and its disk and threads are in {@code lmdb}. Readers of
 * older formats are in {@code migration}.
 */
@NullMarked
package coterie.storage;

import org.jspecify.annotations.NullMarked;
