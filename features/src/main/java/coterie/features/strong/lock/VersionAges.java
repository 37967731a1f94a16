package coterie.features.strong.lock;

import coterie.cluster.register.Version;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Proves that versions have a minimum age, without a wall clock, and without an entry for each key.
 *
 * <p>A proposer numbers its writes in order. A version is therefore at least as old as any later
 * one of the same run, and it is enough to remember the highest number that each run was seen with.
 */
final class VersionAges {
    /** Beyond this many runs, the least recently seen one is evicted, and its ages start again. */
    static final int MAX_RUNS = 100_000;

    private static final class Run {
        long highestNumber;
        long highestSinceNanos;
        long highestOldNumber;
    }

    private final long minAgeNanos;
    private final SequencedMap<Long, Run> runs = new LinkedHashMap<>(16, .75f, true);

    VersionAges(long minAgeNanos) {
        this.minAgeNanos = minAgeNanos;
    }

    /** Records that the version exists now, and returns whether it is known to be old enough. */
    boolean observeAndCheck(Version version, long nowNanos) {
        Run run = runs.computeIfAbsent(version.runId(), _ -> new Run());
        if (runs.size() > MAX_RUNS) {
            runs.pollFirstEntry();
        }
        if (nowNanos - run.highestSinceNanos >= minAgeNanos) {
            run.highestOldNumber = run.highestNumber;
        }
        if (version.number() > run.highestNumber) {
            run.highestNumber = version.number();
            run.highestSinceNanos = nowNanos;
        }
        return version.number() <= run.highestOldNumber;
    }
}
