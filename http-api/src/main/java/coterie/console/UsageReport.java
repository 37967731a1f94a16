package coterie.console;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Locale;

/**
 * Who has used what on one node. Callers compute rates from two reports.
 *
 * @param startedMillis when the counting began, which tells one run of the node from the next
 * @param operationsPerSecond the rate of all operations that have a key
 * @param keys the most used keys
 * @param slowed empty in a report of version 0.10.0
 */
public record UsageReport(
        long startedMillis,
        long uptimeMillis,
        List<Row> rows,
        double operationsPerSecond,
        List<SampledKey> keys,
        List<Slowed> slowed) {
    public static final MemberReports.Topic<UsageReport> TOPIC =
            new MemberReports.Topic<>("usage", UsageReport.class).withOptionalList("slowed");

    public UsageReport withSlowed(List<Slowed> newSlowed) {
        return new UsageReport(
                startedMillis, uptimeMillis, rows, operationsPerSecond, keys, newSlowed);
    }

    /** Keys of different spaces are unrelated, even if their buckets have the same name. */
    public enum Space {
        ORDINARY,
        STRONG,
        TABLE,
        LOCK,

        /** Evicted rows, and requests that got {@code 429} before their bucket was known. */
        OTHER;

        @JsonValue
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public enum Kind {
        READ,
        WRITE,

        /** A page of a listing or a range. */
        SCAN,

        /** A watch, a change feed or a lock, whose duration says nothing about load. */
        WAIT;

        @JsonValue
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * What the operations of a row have in common.
     *
     * @param quorum the kind of quorum; without one, it is empty, and the numbers are 0
     */
    public record Label(
            Space space,
            String bucket,
            String caller,
            Kind kind,
            String quorum,
            int required,
            int n) {}

    /**
     * Cumulative counts.
     *
     * @param hasOwnQuorum whether any of the requests has chosen its quorum
     * @param serial tells the row from an evicted one with the same label
     */
    public record Row(
            Label label,
            boolean hasOwnQuorum,
            long serial,
            long requests,
            long failures,
            long bytes,
            long micros) {}

    /**
     * The estimate for one key.
     *
     * @param key a key, collection, partition key or lock, with unprintable bytes percent-encoded
     * @param meanBytes the mean of the samples that have carried a value, or 0
     * @param siblings the most that a sample has found or left, or 0 if that is unknown
     */
    public record SampledKey(
            Space space,
            String bucket,
            String key,
            int samples,
            double readsPerSecond,
            double writesPerSecond,
            long meanBytes,
            int siblings,
            List<String> replicas) {
        public double perSecond() {
            return readsPerSecond + writesPerSecond;
        }
    }

    /**
     * A caller whose requests for a bucket have waited for their share, or were shed.
     *
     * @param bucket empty for large batches, locks and the DynamoDB API
     * @param waiting the requests that wait now
     * @param serial the counts after it are cumulative while it stays the same
     * @param waitedMicros the total wait of the started requests
     */
    public record Slowed(
            String caller,
            String bucket,
            int waiting,
            long serial,
            long started,
            long waitedMicros,
            long shed) {}
}
