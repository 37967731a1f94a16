package coterie.cluster.status;

/**
 * A small request that took long, although its caller had little else in flight for that bucket.
 *
 * @param isDelayed whether it took much longer than such requests usually do
 */
public record SlowRequest(String caller, String bucket, long nanos, boolean isDelayed) {}
