package coterie.replication.transport;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The connection state of another member, shared by all event loops. It binds the member's name to
 * one process.
 *
 * <p>Connections use the address in the cluster metadata. If the member was heard from another
 * address, or another was configured at this node's start, the two are tried alternately until it
 * responds.
 *
 * <p>Thread-safe. The listener is called under this object's lock, so that "connected" and
 * "disconnected" arrive in their true order.
 */
final class Peer {

    private enum Contact {
        UNTRIED,
        CONNECTED,
        UNREACHABLE
    }

    private final NodeId id;
    private final Peers peers;
    private HostPort address;
    private @Nullable HostPort elsewhere;
    private boolean triesElsewhere;
    private volatile boolean retired;
    private final List<Runnable> retries = new ArrayList<>();
    private Contact contact = Contact.UNTRIED;
    private int connections;
    private @Nullable Greeting greeting;
    private final SortedMap<Long, Integer> guests = new TreeMap<>();
    private Handshake.@Nullable RefusedByPeer rejection;

    Peer(NodeId id, HostPort address, Peers peers) {
        this.id = id;
        this.address = address;
        this.peers = peers;
    }

    NodeId id() {
        return id;
    }

    /** Where it is looked for next. */
    synchronized HostPort address() {
        return triesElsewhere && elsewhere != null ? elsewhere : address;
    }

    /**
     * It may be found at this address, too.
     *
     * @param saysSo whether it says so itself, so that it is looked for there first
     */
    synchronized void mayBeAt(HostPort other, boolean saysSo) {
        if (!other.equals(address) && !other.equals(elsewhere)) {
            elsewhere = other;
            triesElsewhere = saysSo && connections == 0;
        }
    }

    /**
     * Whether it is still the peer that it was, now that this address is agreed on: it is if it was
     * found there already.
     */
    synchronized boolean staysAt(@Nullable HostPort agreed) {
        if (agreed != null && agreed.equals(elsewhere)) {
            address = agreed;
            elsewhere = null;
        }
        return !retired && address.equals(agreed);
    }

    /** It has opened a connection to this node, as the process that it says it is. */
    synchronized void greeted(Greeting said) {
        guests.merge(said.life(), 1, Integer::sum);
    }

    /** Such a connection is gone. */
    synchronized void parted(Greeting said) {
        guests.computeIfPresent(said.life(), (_, count) -> count == 1 ? null : count - 1);
    }

    /**
     * Whether a connection stands to or from another process of this name. A life of 0 is that of a
     * process that does not say which it is.
     */
    synchronized boolean isAnother(long life) {
        return life != 0
                && (guests.keySet().stream().anyMatch(guest -> guest != 0 && guest != life)
                        || (connections > 0
                                && greeting != null
                                && greeting.life() != 0
                                && greeting.life() != life));
    }

    /**
     * Has the task called, from any thread, whenever there is a sign of life, so that no connection
     * sleeps through it.
     */
    synchronized void onSignOfLife(Runnable retry) {
        retries.add(retry);
    }

    /**
     * It is no peer any more, or not at this address. The listener hears that it is gone, and then
     * nothing more of this one; whoever holds a connection closes it.
     */
    synchronized void retire() {
        if (!retired && contact != Contact.UNREACHABLE) {
            contact = Contact.UNREACHABLE;
            peers.disconnected(id);
        }
        retired = true;
    }

    boolean isRetired() {
        return retired;
    }

    /** One more connection passed the handshake. */
    synchronized void connected(Greeting said) {
        if (retired) {
            return;
        }
        greeting = said;
        rejection = null;
        connections++;
        if (contact != Contact.CONNECTED) {
            contact = Contact.CONNECTED;
            peers.connected(id);
            signOfLife();
        }
    }

    /** One of those connections is gone. */
    synchronized void lost() {
        connections--;
        unreachable();
    }

    /**
     * An attempt to connect there came to nothing.
     *
     * @param by what the peer said, if it will not talk to this node
     */
    synchronized void failed(HostPort tried, Handshake.@Nullable RefusedByPeer by) {
        rejection = by;
        if (connections == 0 && tried.equals(address())) {
            triesElsewhere = !triesElsewhere;
        }
        unreachable();
        if (!retired && by != null && by.reason() == RejectionReason.FORMER_MEMBER) {
            peers.turnedAway(id, by.detail());
        }
    }

    private void unreachable() {
        if (!retired && connections == 0 && contact != Contact.UNREACHABLE) {
            contact = Contact.UNREACHABLE;
            peers.disconnected(id);
        }
    }

    /** It has said something. */
    void received(Message message) {
        if (!retired) {
            peers.received(id, message);
        }
    }

    /** The peer has shown that it is there. */
    synchronized void signOfLife() {
        if (!retired) {
            retries.forEach(Runnable::run);
        }
    }

    synchronized PeerStatus status() {
        return new PeerStatus(
                id,
                address,
                contact == Contact.CONNECTED,
                contact != Contact.UNTRIED,
                greeting == null ? null : greeting.httpAddress(),
                greeting == null ? List.of() : greeting.incarnations(),
                greeting == null ? ClusterVersion.V0_1 : greeting.acceptedVersion(),
                rejection == null ? null : rejection.reason(),
                rejection == null ? "" : rejection.detail());
    }
}
