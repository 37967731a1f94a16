package coterie.cluster.shard;

/** What a request can expect from a member, from best to worst. {@link PeerMonitor} decides it. */
public enum Availability {
    AVAILABLE,
    /** It reports a problem, but responds. It is asked last, and still receives every write. */
    DEGRADED,
    /** It will probably not respond in time. It is asked only if no other node can replace it. */
    UNRESPONSIVE,
    /** A request to it is certain to fail. */
    DOWN;

    public boolean isBetterThan(Availability other) {
        return compareTo(other) < 0;
    }
}
