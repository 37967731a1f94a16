package coterie.http.admin;

import java.io.IOException;
import java.io.OutputStream;
import java.util.SortedSet;
import java.util.function.BooleanSupplier;

/** A node's data as a whole. What may fail blocks. */
public interface BackupSource {

    /** Where a backup goes. */
    interface Target {

        /**
         * The backup begins. The stream is to fail soon once {@code mustEnd} holds, even while it
         * waits.
         */
        OutputStream open(BooleanSupplier mustEnd);
    }

    /**
     * What decides whether a backup may come back into the cluster.
     *
     * @param cluster its own id; empty until it has one
     * @param ring a digest of who holds what; empty while that changes
     * @param collectedAtMillis when this node last forgot a deletion, at the latest
     * @param collectedUpToMillis when it had stored the newest of those, at the latest
     */
    record Horizon(
            String cluster,
            String ring,
            boolean hasTokens,
            long collectedAtMillis,
            long collectedUpToMillis) {}

    /** The buckets of which the node holds keys, and those that have properties. */
    record Buckets(
            SortedSet<String> ordinary, SortedSet<String> strong, SortedSet<String> configured) {}

    void backUp(Target target) throws IOException;

    Buckets buckets() throws IOException;

    Horizon horizon();
}
