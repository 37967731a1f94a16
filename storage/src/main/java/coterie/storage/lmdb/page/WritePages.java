package coterie.storage.lmdb.page;

import coterie.storage.lmdb.page.TreeCursor.Branch;
import coterie.storage.scan.ShardTable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Loads the pages of one table that LMDB is about to read for one transaction, and checks their
 * layout. LMDB would crash the process at one that is unreadable or invalid. Any page that the
 * transaction has not copied yet belongs to the last commit, so it is found in that commit's tree.
 */
public final class WritePages {

    private final MappedPages pages;
    private final TreeCursor cursor;
    private final TreeCursor neighbour;

    /** LMDB refills a leaf that a removal leaves less than a quarter full. */
    private final int minLeafBytes;

    /** For each checked page, a lower bound on the bytes of the rows that it still has. */
    private final Map<Long, Long> keptBytes = new HashMap<>();

    /**
     * The pages whose neighbours are already loaded, so that further removals from them need not
     * load those again.
     */
    private final Set<Long> surrounded = new HashSet<>();

    /**
     * The leaves with which LMDB may have exchanged rows while it refilled another leaf. A key that
     * the last commit has in one of them may now be in an adjacent leaf, so a change there loads
     * its neighbours too.
     */
    private final Set<Long> neighbours = new HashSet<>();

    public WritePages(PinnedCommit commit, ShardTable table, TreeCursor.Residency loader) {
        this.pages = commit.pages();
        this.cursor = commit.cursor(table, loader);
        this.neighbour = commit.cursor(table, loader);
        this.minLeafBytes = pages.pageBytes() / 4;
    }

    public void beforePut(byte[] key) {
        var _ = find(key);
        // The put may shrink or split the leaf, so assume from now on that any removal makes LMDB
        // refill it.
        keptBytes.put(cursor.leaf(), 0L);
    }

    public void beforeRemove(byte[] key) {
        boolean isFound = find(key);
        Branch parent = cursor.parent();
        long bytes = keptBytes.merge(cursor.leaf(), isFound ? -cursor.rowBytes() : 0, Long::sum);
        // Load the neighbours if LMDB may refill this leaf. Also load them for a branch's last
        // leaf: after a removal, LMDB moves to the next row, which may be below another branch.
        if (parent != null && (bytes < minLeafBytes || parent.index() == parent.size() - 1)) {
            surround();
        }
    }

    private boolean find(byte[] key) {
        long previousLeaf = cursor.leaf();
        boolean isFound = cursor.find(key);
        if (isFound) {
            cursor.readValueHeader();
        }
        if (cursor.leaf() != previousLeaf) {
            var _ = check(cursor);
            if (neighbours.contains(cursor.leaf())) {
                surround();
            }
        }
        return isFound;
    }

    private void surround() {
        if (surrounded.add(cursor.leaf())) {
            loadLeaves(-1);
            loadLeaves(1);
            loadAdjacentBranches(cursor.parent());
        }
    }

    private boolean loadNeighbour(@Nullable Branch from, int direction) {
        boolean exists = neighbour.leave(from, direction);
        if (exists) {
            var _ = check(neighbour);
            neighbours.add(neighbour.leaf());
        }
        return exists;
    }

    public void beforeClear() {
        for (boolean found = cursor.seek(new byte[0]); found; found = cursor.next()) {
            var _ = check(cursor);
            cursor.readValueHeader();
        }
    }

    /**
     * Loads as many leaves on one side as it takes to refill the current one, and one more, which
     * may refill their branch.
     */
    private void loadLeaves(int direction) {
        long bytes = 0;
        Branch from = cursor.parent();
        while (loadNeighbour(from, direction) && bytes < minLeafBytes) {
            bytes += check(neighbour);
            if (surrounded.contains(neighbour.leaf())) {
                return;
            }
            keptBytes.put(neighbour.leaf(), 0L);
            from = neighbour.parent();
            loadAdjacentBranches(from);
        }
    }

    /**
     * Loads the branches beside those above a leaf. After merging leaves, LMDB may refill their
     * branch from an adjacent one, and reads the lowest keys below both to do so.
     */
    private void loadAdjacentBranches(@Nullable Branch lowest) {
        for (Branch branch = lowest;
                branch != null && surrounded.add(branch.number());
                branch = branch.parent()) {
            var _ = loadNeighbour(branch.beforeFirstChild(), 1);
            var _ = loadNeighbour(branch.parent(), 1);
            if (loadNeighbour(branch.parent(), -1)) {
                for (Branch left = neighbour.parent();
                        left != null && left.depth() >= branch.depth();
                        left = left.parent()) {
                    var _ = loadNeighbour(left.beforeFirstChild(), 1);
                }
            }
        }
    }

    /** Checks a cursor's leaf and the branches above it, and returns the leaf's kept bytes. */
    private long check(TreeCursor at) {
        for (Branch branch = at.parent();
                branch != null && !keptBytes.containsKey(branch.number());
                branch = branch.parent()) {
            keptBytes.put(branch.number(), usedBytes(branch.number(), false));
        }
        return keptBytes.computeIfAbsent(at.leaf(), leaf -> usedBytes(leaf, true));
    }

    private long usedBytes(long number, boolean isLeaf) {
        return LmdbPage.usedBytes(number, pages.slice(number, pages.pageBytes()), isLeaf);
    }
}
