/**
 * The files beside LMDB's: how they are written durably, who may read them, and how their errors
 * are reported.
 */
@NullMarked
package coterie.storage.lmdb.file;

import org.jspecify.annotations.NullMarked;
