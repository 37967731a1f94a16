package coterie.storage.core.tables;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ChecksumCacheTest {

    @Test
    void twoCollidingKeysEachKeepOnlyTheirLatestChecksum() {
        ChecksumCache cache = new ChecksumCache(0);
        long[] hashes = {1L << Integer.SIZE, 2L << Integer.SIZE};
        for (long hash : hashes) {
            cache.onVerified(hash, 1);
            cache.onWritten(hash, 2);
            cache.onVerified(hash, 1); // a reader of an older snapshot
        }
        for (long hash : hashes) {
            assertThat(cache.contains(hash, 1)).isFalse();
            assertThat(cache.contains(hash, 2)).isTrue();
        }
    }
}
