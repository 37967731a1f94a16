package coterie.advice;

import java.util.List;

/**
 * The latencies of one client write, and of a read sent to each replica when the write was
 * acknowledged. Times are in microseconds. The first element of each list is the coordinator's.
 *
 * @param stored when the acknowledgement of each replica that stored the write arrived
 * @param read the read latency of each replica that responded
 * @param fresh how many of those replicas had the write
 */
public record WriteSample(int n, int w, List<Long> stored, List<Long> read, int fresh) {

    /** Whether all replicas responded, so that staleness can be computed for any R. */
    boolean isComplete() {
        return read.size() == n;
    }

    /** The fraction of all sets of r replicas in which no replica had the write. */
    double staleFraction(int r) {
        double fraction = 1;
        for (int i = 0; i < r; i++) {
            fraction *= Math.max(0, n - fresh - i) / (double) (n - i);
        }
        return fraction;
    }
}
