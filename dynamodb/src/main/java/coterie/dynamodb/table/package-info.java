/**
 * Table descriptions, the rules for changing them, and the storage keys of items. Read {@code
 * Table} and {@code StorageKeys} first. Nothing here does I/O.
 */
@NullMarked
package coterie.dynamodb.table;

import org.jspecify.annotations.NullMarked;
