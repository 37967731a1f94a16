package coterie.replication.lock;

import coterie.replication.register.Version;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Since when this node has seen each lock unchanged. It outlasts the requests, so that many short
 * ones come to take over a lock as one long one does.
 *
 * <p>Two sightings of one version prove that nothing happened between them, since a version names
 * one write for ever.
 */
final class Sightings {

    /**
     * So many locks are watched; of more, those are forgotten that nobody has asked for longest.
     */
    static final int MAX_LOCKS = 10_000;

    private record Sighting(Version version, long sinceNanos) {}

    private final SequencedMap<LockName, Sighting> sightings = new LinkedHashMap<>(16, .75f, true);

    /** Notes that a lock has this version now, and returns since when it is known to have it. */
    long seen(LockName name, Version version, long nowNanos) {
        Sighting earlier = sightings.get(name);
        if (earlier != null && earlier.version().equals(version)) {
            return earlier.sinceNanos();
        }
        sightings.put(name, new Sighting(version, nowNanos));
        if (sightings.size() > MAX_LOCKS) {
            sightings.pollFirstEntry();
        }
        return nowNanos;
    }
}
