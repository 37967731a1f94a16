package coterie.client;

import org.jspecify.annotations.Nullable;

/**
 * The builder's settings for choosing nodes.
 *
 * @param isPlain whether the URLs are only used in rotation, without background probes or hedging
 * @param region the client's region, or null for that of the first URL whose node is ready
 */
record Routing(boolean isPlain, Direct direct, @Nullable String region, OtherRegions otherRegions) {

    /** When requests go to the addresses that the members announce. */
    enum Direct {
        NEVER,
        IF_A_URL_IS_ANNOUNCED,
        ALWAYS
    }

    /** When the nodes outside the client's region are used. */
    enum OtherRegions {
        NEVER,
        ON_FAILURE,
        ALWAYS
    }

    boolean isDirect() {
        return direct != Direct.NEVER;
    }

    /** The routing of a view that uses exactly the members that the application has named. */
    Routing forNamedMembers() {
        return new Routing(isPlain, Direct.NEVER, null, OtherRegions.ALWAYS);
    }
}
