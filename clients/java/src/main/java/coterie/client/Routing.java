package coterie.client;

import org.jspecify.annotations.Nullable;

/**
 * The builder's settings for choosing nodes.
 *
 * @param isPlain whether the URLs are only used in rotation, without background probes or hedging
 * @param region the client's region, or null for that of the first URL whose node is ready
 */
record Routing(
        boolean isPlain, boolean isDirect, @Nullable String region, OtherRegions otherRegions) {

    /** When the nodes outside the client's region are used. */
    enum OtherRegions {
        NEVER,
        ON_FAILURE,
        ALWAYS
    }

    /** The routing of a view that uses exactly the members that the application has named. */
    Routing forNamedMembers() {
        return new Routing(isPlain, false, null, OtherRegions.ALWAYS);
    }
}
