package coterie.storage.merkle;

import coterie.storage.merkle.TreeSnapshot.LeafDigest;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Objects;

/**
 * A list of leaf digests packed into one array. It must be fast to build, because writes wait while
 * a checkpoint copies all digests.
 */
final class PackedDigests extends AbstractList<LeafDigest> {

    private static final int WORDS_PER_LEAF = 3;

    private long[] words = new long[WORDS_PER_LEAF * TreeShape.FAN_OUT];
    private int size;

    void append(int replicaCount, int leaf, long high, long low) {
        int offset = WORDS_PER_LEAF * size++;
        if (offset == words.length) {
            words = Arrays.copyOf(words, 2 * offset);
        }
        words[offset] = (long) replicaCount << Integer.SIZE | leaf;
        words[offset + 1] = high;
        words[offset + 2] = low;
    }

    @Override
    public LeafDigest get(int index) {
        int offset = WORDS_PER_LEAF * Objects.checkIndex(index, size);
        return new LeafDigest(
                (int) (words[offset] >>> Integer.SIZE),
                (int) words[offset],
                new VersionDigest(words[offset + 1], words[offset + 2]));
    }

    @Override
    public int size() {
        return size;
    }
}
