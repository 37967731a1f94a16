package coterie.features.strong.lock;

import coterie.cluster.register.Version;
import coterie.ring.Key;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Caches the earliest time at which each lock's current version is known to have existed. The TTL
 * can safely be counted from then: versions are never reused, and the holder started counting
 * before any node could see the version.
 */
public final class LockVersionTimes {

    /** Beyond this many locks, the least recently used entry is evicted. */
    static final int MAX_LOCKS = 10_000;

    private record Observation(Version version, long sinceNanos) {}

    private final SequencedMap<Key, Observation> observations = new LinkedHashMap<>(16, .75f, true);

    /** Records that the version existed at this time, and returns the earliest such time. */
    public long observe(Key lock, Version version, long nanos) {
        Observation earlier = observations.get(lock);
        if (earlier != null
                && earlier.version().equals(version)
                && nanos - earlier.sinceNanos() >= 0) {
            return earlier.sinceNanos();
        }
        observations.put(lock, new Observation(version, nanos));
        if (observations.size() > MAX_LOCKS) {
            observations.pollFirstEntry();
        }
        return nanos;
    }
}
