package coterie.http.document;

import java.util.List;

/** {@code /v1/hints}: the writes that replicas may still lack. */
public record HintsDocument(List<Target> targets, List<Unverified> unverified) {

    /** The hints that a node holds for another member. Also part of the reports between nodes. */
    public record Target(String target, long hints, long bytes, long oldestAgeSeconds) {}

    /** A partition of which a node may lack something that no hint will bring it. */
    public record Unverified(String target, int partition) {}
}
