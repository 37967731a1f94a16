package coterie.storage.scan;

import coterie.storage.merkle.VersionDigest;

/**
 * A summary of consecutive deleted keys. Replicas with equal summaries have the same tombstones for
 * the same keys.
 *
 * @param keys the number of tombstones, which is 0 if a page ended among purged rows
 * @param digest the sum of their digests
 */
public record DeletedRun(int keys, VersionDigest digest) {

    /** The {@link RangeScan#maxRunKeys} of a scan that returns each deleted key separately. */
    public static final int DISABLED = 0;

    /** The {@link RangeScan#maxRunKeys} of a scan whose runs can have any length. */
    public static final int UNLIMITED = Integer.MAX_VALUE;

    /** A page ends after this many runs of the maximum length. */
    public static final int MAX_FULL_RUNS_PER_PAGE = 8;
}
