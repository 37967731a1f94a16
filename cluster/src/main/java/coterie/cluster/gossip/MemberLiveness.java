package coterie.cluster.gossip;

import coterie.cluster.message.Rumour;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/** This node's view of one member's liveness: the newest rumour, and its own observations. */
final class MemberLiveness {

    private final long nameHash;
    private Rumour rumour;
    private @Nullable Suspicion suspicion;
    private long disconnectedAtNanos;
    private boolean disconnected;

    MemberLiveness(NodeId member) {
        this.rumour = Rumour.alive(member, 0);
        long hash = 0xCBF29CE484222325L;
        for (int i = 0; i < member.value().length(); i++) {
            hash = (hash ^ member.value().charAt(i)) * 0x100000001B3L;
        }
        this.nameHash = hash;
    }

    NodeId member() {
        return rumour.member();
    }

    Rumour rumour() {
        return rumour;
    }

    /** The current suspicion, or null if the member is not suspect. */
    @Nullable Suspicion suspicion() {
        return suspicion;
    }

    void update(Rumour newRumour, @Nullable Suspicion newSuspicion) {
        rumour = newRumour;
        suspicion = newSuspicion;
    }

    boolean isDead() {
        return rumour.state() == Rumour.State.DEAD;
    }

    /** Whether this node can reach the member, as far as it knows. */
    boolean isReachable() {
        return !isDead() && !disconnected;
    }

    boolean isHealthy() {
        return rumour.state() == Rumour.State.ALIVE && !disconnected;
    }

    void onDisconnected(long nowNanos) {
        disconnected = true;
        disconnectedAtNanos = nowNanos;
    }

    /** Marks the member as connected, unless the ping was sent before the connection broke. */
    void onPingReply(long pingSentAtNanos) {
        if (disconnected && pingSentAtNanos - disconnectedAtNanos >= 0) {
            disconnected = false;
        }
    }

    boolean isDisconnected() {
        return disconnected;
    }

    /**
     * Hashes the rumour without its reporter, using the SplitMix64 finalizer (Steele et al., OOPSLA
     * 2014).
     */
    @SuppressWarnings("EnumOrdinal") // the wire format already makes the enum append-only
    long fingerprint() {
        long z =
                nameHash + (rumour.incarnation() * 4 + rumour.state().ordinal() + 1) * GOLDEN_GAMMA;
        z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }

    private static final long GOLDEN_GAMMA = 0x9E3779B97F4A7C15L;
}
