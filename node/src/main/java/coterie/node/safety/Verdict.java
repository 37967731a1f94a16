package coterie.node.safety;

import java.util.Locale;

/** The safety levels, from best to worst. */
public enum Verdict {
    /**
     * The loss of any one node or region loses no acknowledged write, except those in flight or
     * meant to have one copy.
     */
    SAFE,
    /** There is a problem, but a majority of each key's replicas is healthy. */
    DEGRADED,
    /** A member is running, but does not report its state. */
    UNKNOWN,
    /** Some keys have no healthy majority, or a single member stores all data. */
    AT_RISK;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
