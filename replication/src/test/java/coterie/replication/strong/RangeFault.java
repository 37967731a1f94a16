package coterie.replication.strong;

import coterie.replication.api.StrongOutcome;
import coterie.replication.strong.register.Register;
import coterie.replication.transport.message.PeerReply.RangePage;
import coterie.replication.transport.message.RangeRow;
import coterie.ring.Key;
import coterie.storage.Cell;
import coterie.storage.StorageEngine;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The planted faults of range reads. Most are planted by altering the replicas' pages. */
enum RangeFault {
    NONE,
    HIDES_TOMBSTONES,
    PAST_SHORT_PAGE,
    NEAREST_DECIDES,
    HIGHEST_BALLOT,
    COUNTS_COPIES,
    IGNORES_INTENT,
    EMPTY_COUNTS,
    SKIPS_DAMAGED,
    OLD_LIST,
    NEXT_IS_LIVE;

    /** The page with which a correct coordinator does what a faulty one would. */
    RangePage alter(RangePage page, RangePage nearest, StorageEngine sender) {
        List<RangeRow> rows =
                this == NEAREST_DECIDES
                        ? nearest.rows()
                        : page.rows().stream()
                                .map(row -> alter(row, nearest, sender))
                                .filter(Objects::nonNull)
                                .toList();
        return new RangePage(
                page.id(),
                page.epoch(),
                rows,
                page.hasMore() && this != PAST_SHORT_PAGE,
                page.counts() || this == EMPTY_COUNTS);
    }

    private @Nullable RangeRow alter(RangeRow row, RangePage nearest, StorageEngine sender) {
        return switch (this) {
            case HIDES_TOMBSTONES ->
                    row.found() == null && (row.siblings() == null || row.siblings().isAbsent())
                            ? null
                            : row;
            case SKIPS_DAMAGED -> row.stamp() == null ? null : row;
            case HIGHEST_BALLOT ->
                    Collections.max(
                            List.of(row, nearest.rows().getFirst()),
                            Comparator.comparing(RangeRow::stamp));
            case COUNTS_COPIES, IGNORES_INTENT -> asStored(row.key(), sender);
            default -> row;
        };
    }

    private static RangeRow asStored(byte[] key, StorageEngine sender) {
        List<Cell> cells = new ArrayList<>();
        sender.readCells(Key.of(RangeCluster.BUCKET, key), (_, cell) -> cells.add(cell));
        Register stored = RegisterCell.of(cells.getFirst()).register();
        return new RangeRow(
                key,
                RegisterCell.stampOf(stored.ballot()),
                null,
                StrongOutcome.of(stored.state()) instanceof StrongOutcome.Found found
                        ? found
                        : null);
    }
}
