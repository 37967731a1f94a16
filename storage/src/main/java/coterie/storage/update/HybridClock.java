package coterie.storage.update;

import org.jspecify.annotations.Nullable;

/**
 * The hybrid logical clock that timestamps a shard's last-write-wins writes. It follows the wall
 * clock, but never falls behind a timestamp that it has issued or that the client has seen
 * (Kulkarni et al., "Logical Physical Clocks", OPODIS 2014).
 *
 * <p>It is a pure state machine: the caller supplies the wall-clock time.
 */
// A write's timestamp must exceed those of the writes that it supersedes. Superseded values are
// removed by causality, whatever their timestamps. But if the new write had a lower timestamp than
// the value it replaced, a concurrent value with a timestamp between the two would become visible
// again after having lost. The timestamp therefore exceeds that of every local sibling
// (CoordinatedWrite ensures this in the transaction), and the highest that the client has seen. It
// is also never below the last timestamp issued here. This covers writes that the shard no longer
// stores, such as delivered hints. An equal timestamp is enough for those, because ties go to the
// greater dot and dot counters increase. Timestamps increase strictly only within one key: they
// count milliseconds, so a strict increase across keys would outrun the wall clock above 1,000
// writes a second. The clock is not persisted. After a restart, stored records and clients still
// supply their timestamps. A write that the replica no longer stores is then treated like any
// unseen write: it is concurrent, and the wall clocks decide.
public final class HybridClock {

    private long lastMillis = Long.MIN_VALUE;

    /**
     * Returns the minimum timestamp for the next write.
     *
     * @param wallMillis the wall clock, in milliseconds since 1970
     * @param clientMillis the highest timestamp that the client has seen, or null
     */
    public long minTimestamp(long wallMillis, @Nullable Long clientMillis) {
        long minMillis = Math.max(wallMillis, lastMillis);
        return clientMillis == null ? minMillis : Math.max(minMillis, after(clientMillis));
    }

    public void recordIssued(long millis) {
        lastMillis = Math.max(lastMillis, millis);
    }

    /** Returns the next timestamp, saturating at {@code Long.MAX_VALUE}. */
    public static long after(long millis) {
        return millis == Long.MAX_VALUE ? millis : millis + 1;
    }
}
