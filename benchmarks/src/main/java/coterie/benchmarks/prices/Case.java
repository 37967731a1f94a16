package coterie.benchmarks.prices;

import coterie.replication.api.Quorum;
import java.util.List;
import java.util.Locale;

/**
 * What has one price.
 *
 * @param shape of the cluster
 * @param quorum whose answers count
 * @param request what is asked
 * @param need for how many
 */
record Case(Shape shape, Quorum.Kind quorum, Request request, Need need) {

    /** A row of the list that has a name, since it is no choice of N, R and W. */
    record Row(String name, Request read, Request write) {

        static final List<Row> ALL =
                List.of(
                        new Row("session", Request.SESSION_READ, Request.SESSION_WRITE),
                        new Row("strong", Request.STRONG_READ, Request.STRONG_WRITE),
                        new Row("transaction", Request.SNAPSHOT, Request.TRANSACTION));
    }

    /** What a client asks. */
    enum Request {
        READ,
        WRITE,
        SESSION_READ,
        SESSION_WRITE,
        STRONG_READ,
        STRONG_WRITE,
        SNAPSHOT,
        TRANSACTION;

        /** The benchmark's method. */
        String method() {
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
