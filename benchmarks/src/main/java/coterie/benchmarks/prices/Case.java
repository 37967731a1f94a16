package coterie.benchmarks.prices;

import coterie.replication.api.Quorum;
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

    /** What a client asks. */
    enum Request {
        READ,
        WRITE,
        STRONG_READ,
        STRONG_WRITE;

        /** The benchmark's method. */
        String method() {
            return switch (this) {
                case READ, WRITE -> label();
                case STRONG_READ -> "strongRead";
                case STRONG_WRITE -> "strongWrite";
            };
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
