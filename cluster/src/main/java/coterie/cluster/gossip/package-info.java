/**
 * Failure detection by SWIM (Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent
 * Infection-style Process Group Membership Protocol", DSN 2002) with the Lifeguard extensions
 * (Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure
 * Detection", DSN-W 2018).
 *
 * <p>Start with {@link coterie.cluster.gossip.Gossiper}, then {@link
 * coterie.cluster.gossip.Prober}, {@link coterie.cluster.gossip.LivenessTable}, {@link
 * coterie.cluster.gossip.Suspicion} and {@link coterie.cluster.gossip.RumourQueue}. The package is
 * a pure state machine behind {@link coterie.cluster.gossip.GossipPort}, independent of shards,
 * storage and sockets. It never decides membership: "dead" only means that no node can reach the
 * member.
 *
 * <p>A {@code Suspicion} lasts 3 + log10(members) intervals with two confirmations, and four times
 * as long with none. It grows with the cluster, because a refutation takes longer to spread. With
 * up to three members, the shorter time always applies. {@code Gossiper} reconciles its full state
 * with a peer every 10 intervals. It pings a suspect or dead member back at once, so that the
 * refutation need not wait for a probe.
 */
@NullMarked
package coterie.cluster.gossip;

import org.jspecify.annotations.NullMarked;
