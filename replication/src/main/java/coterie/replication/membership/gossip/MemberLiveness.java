package coterie.replication.membership.gossip;

import coterie.replication.transport.message.Rumour;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/** This node's view of one member's liveness: the newest rumour, and its own observations. */
final class MemberLiveness {

    private final long nameHash;
    private Rumour rumour;
    private @Nullable Suspicion suspicion;
    private int load;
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

    /** The time-out that runs, while the member is suspect. */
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

    /** Whether nothing bad is known of the member. */
    boolean isHealthy() {
        return rumour.state() == Rumour.State.ALIVE && !disconnected;
    }

    /** The connection to the member broke. */
    void onDisconnected(long nowNanos) {
        disconnected = true;
        disconnectedAtNanos = nowNanos;
    }

    /** The member answered a ping; one from before the connection broke proves nothing. */
    void onPingReply(long pingSentAtNanos) {
        if (disconnected && pingSentAtNanos - disconnectedAtNanos >= 0) {
            disconnected = false;
        }
    }

    boolean isDisconnected() {
        return disconnected;
    }

    int load() {
        return load;
    }

    void setLoad(int reportedLoad) {
        load = reportedLoad;
    }

    /**
     * A fingerprint of the rumour, but for who says it. (The finalizer of SplitMix64, Steele et
     * al., OOPSLA 2014.)
     */
    @SuppressWarnings("EnumOrdinal") // append only, as the wire wants it
    long fingerprint() {
        long z =
                nameHash + (rumour.incarnation() * 4 + rumour.state().ordinal() + 1) * GOLDEN_GAMMA;
        z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }

    private static final long GOLDEN_GAMMA = 0x9E3779B97F4A7C15L;
}
