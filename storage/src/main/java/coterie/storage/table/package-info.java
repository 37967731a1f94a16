/**
 * The side tables that a shard stores in addition to its records: hints for other nodes, pending
 * repairs, the index of tombstone records, and the registers of strong keys.
 *
 * <p>Start with {@link coterie.storage.scan.ShardTable}, {@link
 * coterie.storage.table.SideTableTransaction}, {@link coterie.storage.table.SideTableSummary} and
 * {@link coterie.storage.table.BufferedRegisterRows}. This package is independent of where the
 * {@link coterie.storage.table.Rows} are stored.
 */
@NullMarked
package coterie.storage.table;

import org.jspecify.annotations.NullMarked;
