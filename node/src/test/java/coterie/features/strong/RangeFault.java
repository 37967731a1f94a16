package coterie.features.strong;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.register.Register;
import coterie.features.scan.RangePage;
import coterie.features.scan.RangeRow;
import coterie.features.strong.replica.StoredRegister;
import coterie.ring.Key;
import coterie.storage.StorageEngine;
import coterie.storage.row.RegisterRow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Bugs that tests inject into range reads, mostly by altering the replicas' pages. */
enum RangeFault {
    NONE,
    HIDES_TOMBSTONES,
    READS_PAST_SHORTEST_PAGE,
    TRUSTS_NEAREST_REPLICA,
    TRUSTS_HIGHEST_BALLOT,
    COUNTS_COPIES_AS_VOTES,
    IGNORES_INTENT,
    COUNTS_WIPED_REPLICA,
    SKIPS_CORRUPT_ROWS,
    QUERIES_FORMER_REPLICA,
    STOPS_AT_EMPTY_PAGE;

    /** Alters a page so that the correct coordinator behaves as if it had this bug. */
    RangePage alter(RangePage page, RangePage nearestPage, StorageEngine sender) {
        List<RangeRow> rows =
                this == TRUSTS_NEAREST_REPLICA
                        ? nearestPage.rows()
                        : page.rows().stream()
                                .map(row -> alter(row, nearestPage, sender))
                                .filter(Objects::nonNull)
                                .toList();
        return new RangePage(
                page.id(),
                page.epoch(),
                rows,
                page.hasMore() && this != READS_PAST_SHORTEST_PAGE,
                page.countsForQuorum() || this == COUNTS_WIPED_REPLICA);
    }

    private @Nullable RangeRow alter(RangeRow row, RangePage nearestPage, StorageEngine sender) {
        return switch (this) {
            case HIDES_TOMBSTONES ->
                    row.strongValue() == null
                                    && (row.siblings() == null || row.siblings().isAbsent())
                            ? null
                            : row;
            case SKIPS_CORRUPT_ROWS -> row.stamp() == null ? null : row;
            case TRUSTS_HIGHEST_BALLOT ->
                    Collections.max(
                            List.of(row, nearestPage.rows().getFirst()),
                            Comparator.comparing(RangeRow::stamp));
            case COUNTS_COPIES_AS_VOTES, IGNORES_INTENT -> asStored(row.key(), sender);
            default -> row;
        };
    }

    private static RangeRow asStored(byte[] key, StorageEngine sender) {
        List<RegisterRow> rows = new ArrayList<>();
        sender.readRegister(Key.of(RangeCluster.BUCKET, key), (_, row) -> rows.add(row));
        Register stored = StoredRegister.decode(rows.getFirst()).register();
        return new RangeRow(
                key,
                StoredRegister.stampOf(stored.ballot()),
                null,
                StrongOutcome.of(stored.state()) instanceof StrongOutcome.Found found
                        ? found
                        : null);
    }
}
