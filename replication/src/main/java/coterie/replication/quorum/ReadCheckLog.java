package coterie.replication.quorum;

import coterie.replication.api.Freshness;
import coterie.replication.api.ReadCheckCount;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** The results of a shard's read checks in the last {@value #WINDOW_MINUTES} minutes. */
public final class ReadCheckLog {

    public static final int WINDOW_MINUTES = 15;

    private static final long MINUTE_NANOS = 60_000_000_000L;

    private final LongSupplier nanoClock;
    private final long originNanos;
    private final SortedMap<Long, Map<ReadCheckCount.Setting, ReadCheckCount>> byMinute =
            new TreeMap<>();

    ReadCheckLog(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.originNanos = nanoClock.getAsLong();
    }

    void add(ReadCheckCount.Setting setting, Freshness freshness) {
        ReadCheckCount.of(setting, freshness)
                .addTo(byMinute.computeIfAbsent(dropOldMinutes(), _ -> new TreeMap<>()));
    }

    public List<ReadCheckCount> counts() {
        dropOldMinutes();
        return ReadCheckCount.sum(
                byMinute.values().stream().flatMap(minute -> minute.values().stream()).toList());
    }

    /** Returns the current minute. */
    private long dropOldMinutes() {
        long minute = (nanoClock.getAsLong() - originNanos) / MINUTE_NANOS;
        byMinute.headMap(minute - WINDOW_MINUTES + 1).clear();
        return minute;
    }
}
