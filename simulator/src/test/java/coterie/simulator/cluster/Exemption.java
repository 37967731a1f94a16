package coterie.simulator.cluster;

/** The exceptions to what an application may expect, as {@code docs/consistency.md} lists them. */
public enum Exemption {
    /**
     * A write that a fallback helped to acknowledge can be missed until its hints are delivered. In
     * a sloppy bucket, a delete, overwrite or removal can miss it only if fewer than half of the
     * primaries acknowledged it.
     */
    HINTED("Hinted writes"),

    /** Every disk that was known to hold a write was lost before the cluster was safe again. */
    LOST_DISKS("Lost disks"),

    /**
     * A write that names a lower quorum than its bucket's can be missed until the cluster is safe.
     */
    OWN_QUORUM("Lower quorums in a request"),

    /**
     * A sloppy request or a listing goes through a node that was just cut off or down, and has
     * missed a change of the ring or the bucket. It can miss writes, and be missed until the
     * cluster is safe. If w was lowered, a strict request can miss writes too.
     */
    OUTDATED_NODE("Outdated nodes");

    public final String title;

    Exemption(String title) {
        this.title = title;
    }
}
