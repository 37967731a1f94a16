package coterie.document;

import java.util.List;

/** {@code /v1/hints}: the writes that replicas may still lack. */
public record HintsDocument(List<Target> targets, List<Unverified> unverified) {

    /** The hints that a node holds for another member. Also part of the reports between nodes. */
    public record Target(String target, long hints, long bytes, long oldestAgeSeconds) {}

    /** A partition in which a node may lack writes that no hint will deliver. */
    public record Unverified(String target, int partition) {}
}
