package coterie.replication.transport;

import coterie.replication.membership.metadata.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The handshake on a peer connection. The initiator sends a hello, and the other side sends a
 * welcome or a rejection.
 *
 * <p>Both sides state their identity and protocol version, and either may reject the other. Bytes
 * from another cluster, a non-member or an incompatible version are therefore never decoded as
 * messages. Thread-safe.
 */
final class Handshake {

    private final PeerSettings settings;
    private final Peers peers;
    private final int loops;
    private final Supplier<List<Long>> incarnations;
    private final Supplier<Epoch> epoch;

    Handshake(
            PeerSettings settings,
            Peers peers,
            int loops,
            Supplier<List<Long>> incarnations,
            Supplier<Epoch> epoch) {
        this.settings = settings;
        this.peers = peers;
        this.loops = loops;
        this.incarnations = incarnations;
        this.epoch = epoch;
    }

    /** The result of a handshake. */
    sealed interface Verdict {}

    /** Both sides accept the connection, and use the lower of their versions. */
    record Accepted(Greeting greeting, ProtocolVersion version) implements Verdict {}

    /**
     * The other side is not a peer, and has sent a single request. The response uses this version.
     */
    record Asked(Buffer request, ProtocolVersion version) implements Verdict {}

    /** This node rejects the peer. */
    record Refused(RejectionReason reason, String detail) implements Verdict {}

    /** The peer rejects this node. */
    record RefusedByPeer(RejectionReason reason, String detail) implements Verdict {}

    /** What this node says when it has opened a connection. */
    Buffer hello(int loop) {
        return greeting(HandshakeFrame.HELLO, ProtocolVersion.CURRENT, loop);
    }

    /** What it answers to one whom it accepts, with the version that both will speak. */
    Buffer welcome(Accepted accepted, int loop) {
        return greeting(HandshakeFrame.WELCOME, accepted.version(), loop);
    }

    private Buffer greeting(int kind, ProtocolVersion version, int loop) {
        Output out = HandshakeFrame.begin(kind, version);
        out.text(settings.clusterId().value());
        out.text(settings.self().value());
        out.u8(loop);
        out.u16(loops);
        List<Long> shards = incarnations.get();
        out.varint(shards.size());
        shards.forEach(out::u64);
        out.u64(epoch.get().value());
        out.text(settings.advertised().toString());
        out.text(settings.httpAdvertised().toString());
        out.u32(settings.limits().frameBytes());
        out.u64(Greeting.FEATURES | (settings.holdsUpgrade() ? Greeting.HOLDS_UPGRADE : 0));
        InitialMemberFingerprint.of(settings.initialMembers()).put(out);
        out.u64(settings.life());
        ClusterId own = peers.cluster();
        out.text(own == null ? "" : own.value());
        return HandshakeFrame.framed(out);
    }

    /** Reads a hello and judges who says it, or reads a request. */
    Verdict judge(byte[] bytes, int from, int length) throws MalformedException {
        return read(HandshakeFrame.HELLO, bytes, from, length);
    }

    /** Reads the answer to this node's hello, which the expected node should have given. */
    Verdict answer(NodeId expected, byte[] bytes, int from, int length) throws MalformedException {
        Verdict verdict = read(HandshakeFrame.WELCOME, bytes, from, length);
        if (verdict instanceof Accepted accepted && !accepted.greeting().node().equals(expected)) {
            return new Refused(
                    RejectionReason.OTHER_NODE,
                    "node "
                            + accepted.greeting().node()
                            + " responded where "
                            + expected
                            + " was expected");
        }
        return verdict;
    }

    private Verdict read(int wanted, byte[] bytes, int from, int length) throws MalformedException {
        Input in = new Input(bytes, from, length);
        HandshakeFrame frame = HandshakeFrame.read(in);
        int kind = frame.kind();
        ProtocolVersion version = frame.version();
        if (kind == HandshakeFrame.REJECTION) {
            return HandshakeFrame.readRejection(in);
        }
        boolean asks = kind == HandshakeFrame.ASK && wanted == HandshakeFrame.HELLO;
        if (kind != wanted && !asks) {
            throw new MalformedException(
                    "a handshake of kind " + kind + " where " + wanted + " is expected");
        }
        if (!version.isCompatibleWith(ProtocolVersion.CURRENT)) {
            return new Refused(
                    RejectionReason.INCOMPATIBLE_VERSION,
                    "protocol "
                            + version
                            + " is incompatible with protocol "
                            + ProtocolVersion.CURRENT);
        }
        return asks
                ? new Asked(Buffer.buffer(NonMemberFrame.read(in)), spoken(version))
                : judge(readGreeting(in), version);
    }

    /** The version that both sides can speak. */
    private static ProtocolVersion spoken(ProtocolVersion theirs) {
        return new ProtocolVersion(
                theirs.major(), Math.min(theirs.minor(), ProtocolVersion.CURRENT.minor()));
    }

    private Verdict judge(Greeting greeting, ProtocolVersion version) {
        NodeId node = greeting.node();
        ClusterId theirs = greeting.clusterId();
        ClusterId ours = peers.cluster();
        if (!greeting.founded().equals(settings.clusterId())) {
            return otherCluster(node, greeting.founded(), settings.clusterId());
        }
        // Whoever founds alone, and has lost its disk, gets a new id at once. Its own members are
        // strangers to it then, and are to tell it how far the cluster is.
        boolean isStranger = peers.get(node) == null && !peers.isFormer(node);
        if (theirs != null && ours != null && !theirs.equals(ours) && !isStranger) {
            return otherCluster(node, theirs, ours);
        }
        if (node.equals(settings.self())) {
            return new Refused(RejectionReason.SAME_NODE, "both sides are node " + node);
        }
        if (peers.isFormer(node)) {
            return new Refused(
                    RejectionReason.FORMER_MEMBER,
                    "node "
                            + node
                            + " has left the cluster or was removed, and its id cannot be reused");
        }
        Peer peer = peers.get(node);
        if (peer == null) {
            return unknown(greeting);
        }
        if (!greeting.supports(peers.version())) {
            // It would pass over what is agreed on, the tokens among it.
            return new Refused(
                    RejectionReason.INCOMPATIBLE_VERSION,
                    "node " + node + " runs an older version, and the cluster's upgrade is final");
        }
        if (peer.isAnother(greeting.life())) {
            return new Refused(
                    RejectionReason.RUNS_TWICE,
                    "node %1$s is already running, and another process at %2$s also claims to be %1$s"
                            .formatted(node, greeting.peerAddress()));
        }
        Refused rejected = theirs == null ? otherInitialMembers(greeting, ours != null) : null;
        return rejected != null ? rejected : new Accepted(greeting, spoken(version));
    }

    private Refused otherCluster(NodeId node, ClusterId theirs, ClusterId ours) {
        return new Refused(
                RejectionReason.OTHER_CLUSTER,
                "node "
                        + node
                        + " belongs to cluster "
                        + theirs
                        + ", and "
                        + settings.self()
                        + " to cluster "
                        + ours);
    }

    /**
     * Founders that were given different lists would begin with different states, or one of them
     * belongs elsewhere. Once the cluster has formed, whoever begins again may have been told where
     * its members are found by now.
     */
    private @Nullable Refused otherInitialMembers(Greeting greeting, boolean hasFormed) {
        Map.Entry<NodeId, HostPort> elsewhere =
                greeting.initialMembers().firstDifference(settings.initialMembers());
        if (elsewhere == null
                || (hasFormed
                        && greeting.initialMembers().firstDifference(initialMembersNow())
                                == null)) {
            return null;
        }
        return new Refused(
                RejectionReason.OTHER_FOUNDERS,
                "the cluster cannot form: --cluster must be the same list on each initial member, but node "
                        + greeting.node()
                        + " was given a different address for "
                        + elsewhere.getKey()
                        + " than "
                        + settings.self()
                        + ", which was given "
                        + elsewhere.getValue());
    }

    private SortedMap<NodeId, HostPort> initialMembersNow() {
        SortedMap<NodeId, HostPort> now = new TreeMap<>(settings.initialMembers());
        now.replaceAll((initialMember, then) -> {
            Peer peer = peers.get(initialMember);
            return peer == null ? settings.advertised() : peer.address();
        });
        return now;
    }

    /** Either the other one is no member, or this node has not heard yet that it is. */
    private Refused unknown(Greeting greeting) {
        NodeId node = greeting.node();
        Epoch own = epoch.get();
        boolean isAhead = greeting.epoch().compareTo(own) > 0;
        if (isAhead) {
            peers.ahead(node, greeting.epoch());
        }
        return new Refused(
                RejectionReason.UNKNOWN_NODE,
                "node "
                        + node
                        + " is not a member of the cluster"
                        + (isAhead
                                ? " as node %s knows it at epoch %s; but %s is at epoch %s"
                                        .formatted(settings.self(), own, node, greeting.epoch())
                                : ""));
    }

    private static Greeting readGreeting(Input in) throws MalformedException {
        try {
            ClusterId cluster = new ClusterId(in.text());
            NodeId node = new NodeId(in.text());
            int loop = in.u8();
            int loops = in.u16();
            List<Long> shards = readIncarnations(in);
            Epoch epoch = new Epoch(in.u64());
            HostPort peerAddress = HostPort.parse(in.text());
            HostPort httpAddress = HostPort.parse(in.text());
            int frameBytes = in.u32();
            if (loop >= loops || frameBytes < FrameReader.HANDSHAKE_LIMIT_BYTES) {
                throw new MalformedException(
                        "loop " + loop + " of " + loops + ", frames of " + frameBytes + " bytes");
            }
            return new Greeting(
                    cluster,
                    node,
                    loop,
                    loops,
                    shards,
                    epoch,
                    peerAddress,
                    httpAddress,
                    frameBytes,
                    in.u64(),
                    InitialMemberFingerprint.read(in),
                    in.remaining() == 0 ? 0 : in.u64(),
                    readCluster(in));
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static @Nullable ClusterId readCluster(Input in) throws MalformedException {
        String own = in.remaining() == 0 ? "" : in.text();
        return own.isEmpty() ? null : new ClusterId(own);
    }

    private static List<Long> readIncarnations(Input in) throws MalformedException {
        int count = in.count(Long.BYTES);
        if (count > ShardMap.MAX_SHARDS) {
            throw new MalformedException(count + " shards");
        }
        List<Long> shards = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            shards.add(in.u64());
        }
        return shards;
    }
}
