package coterie.benchmarks.load;

import coterie.ring.Key;
import java.time.Duration;

/**
 * The settings that all runs of a load test share.
 *
 * @param bucket the bucket of the keys
 * @param keys the number of keys
 * @param valueBytes length of the values written
 * @param warmup the unmeasured time at the start of each run
 * @param measured the measured time of each run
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
        int valueBytes,
        Duration warmup,
        Duration measured,
        int runs,
        Duration timeout,
        int threads,
        boolean sharedContexts,
        int contextsPerClient,
        long seed) {

    /**
     * @throws IllegalArgumentException naming the setting that is out of range
     */
    public LoadPlan {
        atLeast("keys", 1, keys);
        atLeast("value-bytes", 0, valueBytes);
        atLeast("warmup", 0, warmup.toMillis());
        atLeast("seconds", 1, measured.toMillis());
        atLeast("runs", 1, runs);
        atLeast("patience-ms", 1, timeout.toMillis());
        atLeast("threads", 1, threads);
        atLeast("contexts", 1, contextsPerClient);
        if (!Key.isBucket(bucket)) {
            throw new IllegalArgumentException(
                    "bucket '"
                            + bucket
                            + "' is not 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of the characters A-Z, a-z, 0-9, '.', '_' and '-'");
        }
    }

    /** The same, with runs of another length. */
    public LoadPlan lasting(Duration otherWarmup, Duration otherMeasured) {
        return new LoadPlan(
                bucket,
                keys,
                valueBytes,
                otherWarmup,
                otherMeasured,
                runs,
                timeout,
                threads,
                sharedContexts,
                contextsPerClient,
                seed);
    }

    private static void atLeast(String setting, long least, long given) {
        if (given < least) {
            throw new IllegalArgumentException(
                    setting + " must be at least " + least + ", not " + given);
        }
    }
}
