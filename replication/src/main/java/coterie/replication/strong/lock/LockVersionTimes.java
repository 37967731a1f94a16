package coterie.replication.strong.lock;

import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Caches the earliest time at which each lock's current version is known to have existed. A version
 * identifies one write permanently, and its holder started counting before anyone could see it.
 */
public final class LockVersionTimes {

    /** Beyond this many locks, the least recently used one is forgotten. */
    static final int MAX_LOCKS = 10_000;

    private record Sighting(Version version, long sinceNanos) {}

    private final SequencedMap<Key, Sighting> sightings = new LinkedHashMap<>(16, .75f, true);

    /** Notes that the version existed at this time, and returns the earliest such time. */
    public long seen(Key lock, Version version, long nanos) {
        Sighting earlier = sightings.get(lock);
        if (earlier != null
                && earlier.version().equals(version)
                && nanos - earlier.sinceNanos() >= 0) {
            return earlier.sinceNanos();
        }
        sightings.put(lock, new Sighting(version, nanos));
        if (sightings.size() > MAX_LOCKS) {
            sightings.pollFirstEntry();
        }
        return nanos;
    }
}
