package coterie.node;

import coterie.cluster.environment.Environment;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;

/** Builds this node's {@link LagReport}. Runs on the first shard's mailbox. */
final class LagReporter {

    private static final int MAX_CHANGES = 16;
    private static final long BURST_NANOS = 500_000_000L;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final MetadataLog log;
    private final Environment environment;

    /** When the metadata changed, by the log's next slot afterwards. */
    private final TreeMap<Long, Long> changedAtNanos = new TreeMap<>();

    LagReporter(Shards shards, MetadataLog log) {
        this.log = log;
        this.environment = shards.first().context().environment();

        // The stored metadata is of unknown age, so it is not in flight.
        recordChange(Lag.IN_FLIGHT_MILLIS * NANOS_PER_MILLI);
        log.addMetadataListener(_ -> recordChange(0));
    }

    private void recordChange(long ageNanos) {
        long slot = log.nextSlot().number();
        // A recovery can shorten the log.
        changedAtNanos.tailMap(slot, false).clear();
        long nanos = environment.nanos() - ageNanos;
        // A burst is one entry, so that some entries are always too old to be in flight.
        if (!changedAtNanos.isEmpty()
                && nanos - changedAtNanos.lastEntry().getValue() < BURST_NANOS) {
            nanos = changedAtNanos.pollLastEntry().getValue();
        }
        changedAtNanos.putIfAbsent(slot, nanos);
        if (changedAtNanos.size() > MAX_CHANGES) {
            changedAtNanos.pollFirstEntry();
        }
    }

    /** Reads the state of the metadata now. The function adds the lags that the shards report. */
    Function<List<Lag>, LagReport> beginReport() {
        long nowNanos = environment.nanos();
        List<LagReport.Change> changes = new ArrayList<>();
        changedAtNanos.forEach((slot, nanos) ->
                changes.add(new LagReport.Change(slot, (nowNanos - nanos) / NANOS_PER_MILLI)));
        long nextSlot = nextUnstoredSlot();
        return lags -> new LagReport(Lag.longest(lags), nextSlot, changes);
    }

    private long nextUnstoredSlot() {

        return log.hasUnstorableMetadata() ? changedAtNanos.lastKey() : log.nextSlot().number();
    }
}
