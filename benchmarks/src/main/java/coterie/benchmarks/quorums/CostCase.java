package coterie.benchmarks.quorums;

import coterie.replication.api.Quorum;
import java.util.List;
import java.util.Locale;

/**
 * One case of the cost benchmark: a request type and quorum on one cluster configuration.
 *
 * @param setup the cluster configuration
 * @param quorum whether quorums are strict or sloppy
 * @param request the request type
 * @param quorumSize the number of replicas and of required responses
 */
record CostCase(ClusterSetup setup, Quorum.Kind quorum, Request request, QuorumSize quorumSize) {

    /** A named row of the results, for requests that are not a choice of N, R and W. */
    record Row(String name, Request read, Request write) {

        static final List<Row> ALL =
                List.of(
                        new Row("session", Request.SESSION_READ, Request.SESSION_WRITE),
                        new Row("strong", Request.STRONG_READ, Request.STRONG_WRITE),
                        new Row("transaction", Request.SNAPSHOT, Request.TRANSACTION));
    }

    /** The type of a client's request. */
    enum Request {
        READ,
        WRITE,
        SESSION_READ,
        SESSION_WRITE,
        STRONG_READ,
        STRONG_WRITE,
        SNAPSHOT,
        TRANSACTION;

        /** The name of the method in {@link RequestTypeBenchmark}. */
        String benchmarkMethod() {
            return switch (this) {
                case READ, WRITE, SNAPSHOT, TRANSACTION -> label();
                case SESSION_READ -> "sessionRead";
                case SESSION_WRITE -> "sessionWrite";
                case STRONG_READ -> "strongRead";
                case STRONG_WRITE -> "strongWrite";
            };
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
