package coterie.replication.lock;

import coterie.replication.register.Version;
import coterie.ring.Key;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Since when the current version of each lock has existed, at the latest. A version names one write
 * forever, and its holder started counting before anybody could see it.
 */
public final class Sightings {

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
