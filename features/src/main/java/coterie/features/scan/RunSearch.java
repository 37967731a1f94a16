package coterie.features.scan;

import coterie.ring.NodeId;
import coterie.storage.scan.DeletedRun;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the next fetch of a range read treats deleted keys. When replicas report different runs, each
 * fetch requests shorter ones, which are equal up to the first difference, and finally single keys.
 *
 * @param maxRunKeys the length at which replicas end a run
 * @param laggingReplica a replica to query last, because the others may agree without it
 */
record RunSearch(int maxRunKeys, @Nullable NodeId laggingReplica) {

    static final RunSearch INITIAL = new RunSearch(DeletedRun.UNLIMITED, null);

    /** A differing run that is shorter than this is fetched key by key. */
    private static final int MIN_KEYS_TO_DIVIDE = 32;

    /**
     * A replica's next row at the point where the pages differ.
     *
     * @param row null at the end of the range
     * @param endsPage whether the replica stopped after this row, and has more
     */
    record Head(NodeId replica, @Nullable RangeRow row, boolean endsPage) {

        @Nullable DeletedRun run() {
            return row == null ? null : row.deletedRun();
        }

        private int runKeys() {
            DeletedRun run = run();
            return run == null ? 0 : run.keys();
        }

        private byte @Nullable [] key() {
            return row == null ? null : row.key();
        }
    }

    /** How many rows to request in addition, to get past a differing run. */
    int extraRows() {
        return maxRunKeys == DeletedRun.DISABLED ? MIN_KEYS_TO_DIVIDE : 0;
    }

    RunSearch afterAgreement() {
        return new RunSearch(DeletedRun.UNLIMITED, laggingReplica);
    }

    /** Always lowers {@link #maxRunKeys}, so the search ends. */
    RunSearch afterDifference(List<Head> heads) {
        Head shortest = Collections.min(heads, Comparator.comparingInt(Head::runKeys));
        int keys = shortest.runKeys();
        boolean isLagging =
                heads.stream().anyMatch(head -> head.runKeys() > keys)
                        && (shortest.run() == null || !shortest.endsPage());
        NodeId lagging = isLagging ? shortest.replica() : laggingReplica;
        if (keys < MIN_KEYS_TO_DIVIDE) {
            return new RunSearch(DeletedRun.DISABLED, lagging);
        }
        // A delete in flight at the head of a queue makes one run a prefix of the others.
        boolean mayBePrefix =
                keys < maxRunKeys
                        && heads.stream()
                                .anyMatch(head -> !Arrays.equals(head.key(), shortest.key()));
        return new RunSearch(
                mayBePrefix ? keys : Math.ceilDiv(keys, DeletedRun.MAX_FULL_RUNS_PER_PAGE),
                lagging);
    }
}
