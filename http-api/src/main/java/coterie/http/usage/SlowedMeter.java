package coterie.http.usage;

import coterie.console.UsageReport;
import coterie.node.admission.FairShares;
import coterie.node.admission.FairShares.Slowed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Selects the callers that {@link FairShares} has slowed most since the last report. Thread-safe.
 *
 * <p>The reader of two reports takes the counts of a new serial for recent. A caller that enters
 * the selection therefore starts with its increase since the last report, and not with its total.
 */
public final class SlowedMeter {
    static final int MAX_ROWS = 100;

    private static final Comparator<Slowed> WORST_FIRST =
            Comparator.comparingLong(Slowed::shed)
                    .thenComparingInt(Slowed::waiting)
                    .thenComparingLong(Slowed::waitedMicros)
                    .reversed();

    private record Name(String caller, String bucket) {
        Name(Slowed slowed) {
            this(slowed.caller(), slowed.bucket());
        }
    }

    private Map<Name, Slowed> lastTotals = Map.of();
    private Map<Name, UsageReport.Slowed> lastRows = Map.of();
    private long nextSerial;

    /** Takes the totals under the lock, because older ones would look like a restart. */
    public synchronized List<UsageReport.Slowed> report(Supplier<List<Slowed>> source) {
        Map<Name, Slowed> totals = new HashMap<>();
        List<Slowed> increases = new ArrayList<>();
        for (Slowed total : source.get()) {
            totals.put(new Name(total), total);
            increases.add(increaseOf(total));
        }
        Map<Name, UsageReport.Slowed> rows = new HashMap<>();
        increases.stream()
                .sorted(WORST_FIRST)
                .limit(MAX_ROWS)
                .forEach(increase -> rows.put(new Name(increase), rowAfter(increase)));
        lastTotals = totals;
        lastRows = rows;
        return List.copyOf(rows.values());
    }

    /** A count that has fallen was restarted after an idle time, so all of it is new. */
    private Slowed increaseOf(Slowed now) {
        Slowed then = lastTotals.get(new Name(now));
        if (then == null
                || now.started() < then.started()
                || now.waitedMicros() < then.waitedMicros()
                || now.shed() < then.shed()) {
            return now;
        }
        return new Slowed(
                now.caller(),
                now.bucket(),
                now.waiting(),
                now.started() - then.started(),
                now.waitedMicros() - then.waitedMicros(),
                now.shed() - then.shed());
    }

    private UsageReport.Slowed rowAfter(Slowed increase) {
        UsageReport.Slowed row = lastRows.get(new Name(increase));
        if (row == null) {
            row =
                    new UsageReport.Slowed(
                            increase.caller(), increase.bucket(), 0, nextSerial++, 0, 0, 0);
        }
        return new UsageReport.Slowed(
                row.caller(),
                row.bucket(),
                increase.waiting(),
                row.serial(),
                row.started() + increase.started(),
                row.waitedMicros() + increase.waitedMicros(),
                row.shed() + increase.shed());
    }
}
