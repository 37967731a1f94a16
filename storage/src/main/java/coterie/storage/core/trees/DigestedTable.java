package coterie.storage.core.trees;

import coterie.ring.Key;
import coterie.storage.core.read.PageReader;
import coterie.storage.core.tables.DigestedRow;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.row.RegisterDigester;
import coterie.storage.scan.Page;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ShardTable;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A table that has Merkle trees, and how its rows are digested.
 *
 * @param listing the index of the table's keys
 */
record DigestedTable(
        ShardTable rows,
        ShardTable listing,
        BiFunction<PageReader, Scan, Page<DigestedRow, Key>> reader) {

    static final DigestedTable RECORDS =
            new DigestedTable(
                    ShardTable.RECORDS,
                    ShardTable.LISTING,
                    (reader, scan) ->
                            map(
                                    reader.records(scan),
                                    entry ->
                                            new DigestedRow(
                                                    entry.key(),
                                                    TreeUpdater.contributionOf(
                                                            entry.key(), entry.lookup()),
                                                    entry.lookup().siblings().sizeBytes())));

    static DigestedTable registers(RegisterDigester digester) {
        return new DigestedTable(
                ShardTable.REGISTERS,
                ShardTable.REGISTER_LISTING,
                (reader, scan) ->
                        map(
                                reader.registerRows(
                                        new RegisterRowScan(
                                                scan.partition(),
                                                scan.range(),
                                                scan.after(),
                                                scan.maxRecords(),
                                                scan.maxBytes())),
                                entry ->
                                        new DigestedRow(
                                                entry.key(),
                                                digester.contributionOf(entry.key(), entry.row()),
                                                entry.row().sizeBytes())));
    }

    private static <E> Page<DigestedRow, Key> map(
            Page<E, Key> page, Function<E, DigestedRow> digest) {
        return new Page<>(page.entries().stream().map(digest).toList(), page.resumeAfter());
    }
}
