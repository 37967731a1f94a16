package coterie.storage.core.tables;

/**
 * The space usage of the tables' file.
 *
 * @param records the number of entries in the records table
 * @param registers the number of entries in the register table
 * @param tombstones the number of entries in the index of tombstones
 * @param usedBytes the size of the pages in use
 * @param endBytes the end offset of the last page; the file is at least this long, and unused pages
 *     before it are free
 */
public record TableUsage(
        long records, long registers, long tombstones, long usedBytes, long endBytes) {}
