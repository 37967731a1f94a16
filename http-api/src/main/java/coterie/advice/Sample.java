package coterie.advice;

import java.util.List;

/**
 * One write of a client, and a read of each replica that was sent at its acknowledgement. Times are
 * in microseconds, and in both lists the first is the coordinating replica's own.
 *
 * @param stored when each replica that stored the write was heard to have done so
 * @param read how long each replica that answered the read took
 * @param fresh how many of those had the write
 */
public record Sample(int n, int w, List<Long> stored, List<Long> read, int fresh) {

    /** Whether all replicas answered, so that it tells the truth about any R. */
    boolean isWhole() {
        return read.size() == n;
    }

    /** The share of all sets of r replicas in which none had the write. */
    double staleShare(int r) {
        double share = 1;
        for (int i = 0; i < r; i++) {
            share *= Math.max(0, n - fresh - i) / (double) (n - i);
        }
        return share;
    }
}
