package coterie.cluster.metadata;

import org.jspecify.annotations.Nullable;

/**
 * The network addresses of a member.
 *
 * @param peer the address for other nodes
 * @param http the address for clients, or null if an initial member has not announced it yet
 */
public record MemberAddress(HostPort peer, @Nullable HostPort http) {}
