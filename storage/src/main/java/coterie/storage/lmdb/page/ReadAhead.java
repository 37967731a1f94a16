package coterie.storage.lmdb.page;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Loads the pages in front of a view's scans, if the view has lately waited for the disk. A scan
 * loads at most as many pages ahead as it has passed, and a short one none. Not thread-safe.
 */
public final class ReadAhead {

    /**
     * The most pages that a scan loads ahead. That keeps an SSD busy, and is few enough that a
     * client's read does not wait long behind them.
     */
    public static final int MAX_PAGES = 64;

    /** A scan loads nothing ahead until it has passed this many leaves or large values. */
    private static final int MIN_MOVES = 4;

    private static final int MAX_SCANS = 32;

    /**
     * A view stops reading ahead after this many moves without a wait for the disk, because its
     * data then seems to be in memory.
     */
    private static final int MOVES_AFTER_WAIT = 16 * MAX_PAGES;

    /** How far a scan has come, and how much it has requested beyond that. */
    private static final class Progress {
        private final int direction;
        private int moves;
        private int leaves;
        private int leavesAhead;
        private int valuePages;
        private int valuePagesAhead;

        Progress(int direction) {
            this.direction = direction;
        }

        boolean isLongAfterMove() {
            moves = Math.min(MIN_MOVES, moves + 1);
            return moves == MIN_MOVES;
        }
    }

    /**
     * The recent scans, by their current leaf. A long scan takes a new cursor for each of its
     * steps, so its progress cannot be kept in the cursor.
     */
    private final SequencedMap<Long, Progress> scans = new LinkedHashMap<>();

    private int remainingMoves;

    public void onWait() {
        remainingMoves = MOVES_AFTER_WAIT;
    }

    /** The cursor has moved to the leaf beside its previous one. */
    void onNextLeaf(TreeCursor cursor, long previousLeaf, int direction) {
        if (remainingMoves == 0) {
            return;
        }
        remainingMoves--;
        Progress scan = scans.get(previousLeaf);
        if (scan != null && scan.direction == direction) {
            scans.remove(previousLeaf);
        } else {
            scan = new Progress(direction);
        }
        // A seek also visits the leaf before its target, and then looks like a new scan that
        // arrives here. Keep the progress of the longer scan, or its read-ahead would restart.
        Progress known = scans.get(cursor.leaf());
        if (known != null && known.leaves > scan.leaves) {
            return;
        }
        remember(cursor.leaf(), scan);
        int window = scan.isLongAfterMove() ? scan.leaves : 0;
        scan.leaves = Math.min(MAX_PAGES, scan.leaves + 1);
        scan.leavesAhead = Math.max(0, scan.leavesAhead - 1);
        // Request more leaves only when half of the window is used up. Leaves that are adjacent in
        // the file can then share one system call.
        if (scan.leavesAhead <= window / 2) {
            cursor.requestLeaves(direction, scan.leavesAhead, window);
            scan.leavesAhead = window;
        }
    }

    /** The cursor has stepped to a row whose value has pages of its own, and is reading it. */
    void onLargeValue(TreeCursor cursor, int pages, int direction) {
        if (remainingMoves == 0) {
            return;
        }
        remainingMoves--;
        Progress scan = scans.get(cursor.leaf());
        if (scan == null || scan.direction != direction) {
            scan = new Progress(direction);
            remember(cursor.leaf(), scan);
        }
        int window = scan.isLongAfterMove() ? scan.valuePages : 0;
        scan.valuePages = Math.min(MAX_PAGES, scan.valuePages + pages);
        scan.valuePagesAhead = Math.max(0, scan.valuePagesAhead - pages);
        if (scan.valuePagesAhead <= window / 2) {
            scan.valuePagesAhead =
                    cursor.requestValues(direction, scan.valuePagesAhead, window, scan.leavesAhead);
        }
    }

    private void remember(long leaf, Progress scan) {
        scans.putLast(leaf, scan);
        if (scans.size() > MAX_SCANS) {
            scans.pollFirstEntry();
        }
    }
}
