package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.ring.Key;
import java.time.Duration;

/**
 * The settings that all runs of a load test share.
 *
 * @param bucket the bucket of the keys
 * @param keys the number of keys
 * @param values what the written values contain
 * @param valueBytes length of the values written
 * @param warmup the unmeasured time at the start of each run
 * @param duration the measured time of each run
 * @param runs how often each variant is run
 * @param timeout the client's response timeout
 * @param threads the number of generator threads
 * @param sharedContexts whether the clients share the last context of every key
 * @param contextsPerClient the maximum number of contexts per client, if they are not shared
 * @param seed the seed of all random choices
 */
public record LoadPlan(
        String bucket,
        int keys,
        PayloadGenerator.Values values,
        int valueBytes,
        Duration warmup,
        Duration duration,
        int runs,
        Duration timeout,
        int threads,
        boolean sharedContexts,
        int contextsPerClient,
        long seed) {

    /**
     * @throws IllegalArgumentException if a setting is out of range
     */
    public LoadPlan {
        requireAtLeast("keys", 1, keys);
        requireAtLeast("value-bytes", 0, valueBytes);
        requireAtLeast("warmup", 0, warmup.toMillis());
        requireAtLeast("seconds", 1, duration.toMillis());
        requireAtLeast("runs", 1, runs);
        // --patience-ms is the option for the client's timeout.
        requireAtLeast("patience-ms", 1, timeout.toMillis());
        requireAtLeast("threads", 1, threads);
        requireAtLeast("contexts", 1, contextsPerClient);
        if (!Key.isClientBucket(bucket)) {
            throw new IllegalArgumentException(
                    "bucket '"
                            + bucket
                            + "' is not 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of the characters A-Z, a-z, 0-9, '.', '_' and '-'");
        }
    }

    public LoadPlan withDurations(Duration newWarmup, Duration newDuration) {
        return new LoadPlan(
                bucket,
                keys,
                values,
                valueBytes,
                newWarmup,
                newDuration,
                runs,
                timeout,
                threads,
                sharedContexts,
                contextsPerClient,
                seed);
    }

    private static void requireAtLeast(String setting, long min, long value) {
        if (value < min) {
            throw new IllegalArgumentException(
                    setting + " must be at least " + min + ", not " + value);
        }
    }
}
