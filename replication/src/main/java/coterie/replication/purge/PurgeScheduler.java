package coterie.replication.purge;

import coterie.cluster.environment.JobQueue;
import coterie.cluster.shard.ShardContext;
import coterie.ring.PartitionId;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Decides which of a shard's partitions get a {@link PurgePass}, and lets the passes take turns.
 */
final class PurgeScheduler {

    /** A batch takes two round trips, so this is about 9,000 purges a second if each is 100 ms. */
    static final int MAX_BATCHES_IN_FLIGHT = 8;

    private final ShardContext shard;
    private final TombstoneCollector collector;
    private final JobQueue<PurgePass, Boolean> turns;
    private final Map<PartitionId, PurgePass> passes = new TreeMap<>();
    private final Set<PartitionId> requestedDuringPass = new TreeSet<>();
    private final Map<PartitionId, LastPass> lastPasses = new TreeMap<>();
    private Map<String, Long> feedRetentions = Map.of();
    private volatile long overdueMillis;

    /**
     * @param shardRows the size of the shard's whole index after the pass
     */
    private record LastPass(PurgeForecast forecast, long shardRows) {}

    PurgeScheduler(ShardContext shard, TombstoneCollector collector) {
        this.shard = shard;
        this.collector = collector;
        this.turns =
                new JobQueue<>(
                        shard.environment(),
                        MAX_BATCHES_IN_FLIGHT,
                        this::takeTurn,
                        (pass, _) -> onTurnEnded(pass));
    }

    void onRingChanged() {
        turns.clear();
        passes.clear();
        requestedDuringPass.clear();
        lastPasses.clear();
    }

    /** Starts a pass, after the running one, unless too little of the partition can be due. */
    void startIfWorthwhile(PartitionId partition) {
        LastPass last = lastPasses.get(partition);
        if (passes.containsKey(partition)) {
            requestedDuringPass.add(partition);
        } else if (last == null || isWorthwhile(last)) {
            PurgePass pass = new PurgePass(shard, collector, partition);
            passes.put(partition, pass);
            turns.add(pass);
        }
    }

    private boolean isWorthwhile(LastPass last) {
        boolean mayBeUnblocked =
                shard.placement().isRebalanceComplete()
                        && shard.rings().readRing().members().stream()
                                .allMatch(member -> shard.isResponsive(member.id()));
        double growth = (shardRows() - last.shardRows) / (double) Math.max(1, last.shardRows);
        return last.forecast.isPassWorthwhile(
                shard.environment().wallMillis(), mayBeUnblocked, growth);
    }

    private long shardRows() {
        return shard.engine().statistics().tombstones();
    }

    private void takeTurn(PurgePass pass, Consumer<Boolean> onDone) {
        Consumer<PurgePass> enqueue = turns.ignoreAfterClear(turns::add);
        pass.takeTurn(() -> enqueue.accept(pass), () -> onDone.accept(true));
    }

    private void onTurnEnded(PurgePass pass) {
        if (pass.hasEnded()) {
            passes.remove(pass.partition());
            PurgeForecast forecast = pass.forecast();
            if (forecast != null) {
                lastPasses.put(pass.partition(), new LastPass(forecast, shardRows()));
            }
            if (requestedDuringPass.remove(pass.partition())) {
                startIfWorthwhile(pass.partition());
            }
        }
    }

    /** Discards the forecasts if a feed's retention has changed, and updates the backlog's age. */
    void review() {
        Map<String, Long> retentions = new TreeMap<>();
        shard.rings()
                .metadata()
                .buckets()
                .forEach((name, bucket) -> {
                    if (bucket.changesMillis() != 0) {
                        retentions.put(name, bucket.changesMillis());
                    }
                });
        if (!retentions.equals(feedRetentions)) {
            feedRetentions = retentions;
            lastPasses.clear();
        }
        long millis = 0;
        for (LastPass last : lastPasses.values()) {
            millis =
                    Math.max(millis, last.forecast.overdueMillis(shard.environment().wallMillis()));
        }
        for (PurgePass pass : passes.values()) {
            millis = Math.max(millis, pass.elapsedMillis());
        }
        overdueMillis = millis;
    }

    /** The age of the oldest unfinished pass, or of what a pass could not purge. Thread-safe. */
    long overdueMillis() {
        return overdueMillis;
    }
}
