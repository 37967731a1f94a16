package coterie.storage.core.memtable;

import coterie.storage.scan.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * An iterator that merges sorted runs of keys. It returns a key that occurs in several runs only
 * once.
 */
final class MergingIterator implements Iterator<byte[]> {

    private final List<Iterator<byte[]>> runs;
    private final Comparator<byte[]> order;
    private final List<byte @Nullable []> heads = new ArrayList<>();

    /**
     * @param runs iterators in unsigned byte order, descending if {@code reverse}
     */
    MergingIterator(List<Iterator<byte[]>> runs, boolean reverse) {
        this.order = KeyRange.order(reverse);
        this.runs = runs;
        runs.forEach(run -> heads.add(nextOrNull(run)));
    }

    private static byte @Nullable [] nextOrNull(Iterator<byte[]> run) {
        return run.hasNext() ? run.next() : null;
    }

    private byte @Nullable [] peek() {
        byte[] nextKey = null;
        for (byte[] head : heads) {
            if (head != null && (nextKey == null || order.compare(head, nextKey) < 0)) {
                nextKey = head;
            }
        }
        return nextKey;
    }

    @Override
    public boolean hasNext() {
        return peek() != null;
    }

    @Override
    public byte[] next() {
        byte[] nextKey = peek();
        if (nextKey == null) {
            throw new NoSuchElementException();
        }
        for (int i = 0; i < heads.size(); i++) {
            if (Arrays.equals(heads.get(i), nextKey)) {
                heads.set(i, nextOrNull(runs.get(i)));
            }
        }
        return nextKey;
    }
}
