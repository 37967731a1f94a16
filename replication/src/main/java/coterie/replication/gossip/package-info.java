/**
 * Failure detection by SWIM (Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent
 * Infection-style Process Group Membership Protocol", DSN 2002) with the Lifeguard extensions
 * (Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure
 * Detection", DSN-W 2018).
 *
 * <p>Start with {@link coterie.replication.gossip.Gossiper}, then {@link
 * coterie.replication.gossip.Prober}, {@link coterie.replication.gossip.LivenessTable}, {@link
 * coterie.replication.gossip.Suspicion} and {@link coterie.replication.gossip.RumourQueue}. The
 * package is a pure state machine behind {@link coterie.replication.gossip.GossipPort}, independent
 * of shards, storage and sockets. It never decides membership: "dead" only means that no node can
 * reach the member.
 */
@NullMarked
package coterie.replication.gossip;

import org.jspecify.annotations.NullMarked;
