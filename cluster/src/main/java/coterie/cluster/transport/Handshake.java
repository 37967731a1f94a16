package coterie.cluster.transport;

import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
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
    private final int loopCount;
    private final Supplier<Epoch> epoch;

    Handshake(PeerSettings settings, Peers peers, int loopCount, Supplier<Epoch> epoch) {
        this.settings = settings;
        this.peers = peers;
        this.loopCount = loopCount;
        this.epoch = epoch;
    }

    /** The result of a handshake. */
    sealed interface Result {}

    /** Both sides accept the connection, and use the lower of their versions. */
    record Accepted(Greeting greeting, ProtocolVersion version) implements Result {}

    /**
     * The other side is not a peer, and has sent a single request. The response uses this version.
     */
    record NonMemberRequest(Buffer request, ProtocolVersion version) implements Result {}

    /** This node rejects the peer. */
    record Rejected(RejectionReason reason, String detail) implements Result {}

    /** The peer rejects this node. */
    record RejectedByPeer(RejectionReason reason, String detail) implements Result {}

    /** The first frame on a connection that this node has opened. */
    Buffer hello(int loopIndex) {
        return encodeGreeting(HandshakeFrame.HELLO, ProtocolVersion.CURRENT, loopIndex);
    }

    /** The reply to an accepted hello, with the negotiated version. */
    Buffer welcome(Accepted accepted, int loopIndex) {
        return encodeGreeting(HandshakeFrame.WELCOME, accepted.version(), loopIndex);
    }

    private Buffer encodeGreeting(int kind, ProtocolVersion version, int loopIndex) {
        Output out = HandshakeFrame.writeHeader(kind, version);
        out.text(settings.clusterId().value());
        out.text(settings.self().value());
        out.u8(loopIndex);
        out.u16(loopCount);
        out.varint(0); // no incarnations
        out.u64(epoch.get().value());
        out.text(settings.advertised().toString());
        out.text(settings.httpAdvertised().toString());
        out.u32(settings.limits().frameBytes());
        out.u64(
                Greeting.FEATURES
                        | (settings.holdsUpgrade() ? Greeting.UPGRADE_HOLD_BIT : 0)
                        | (settings.isNew() ? Greeting.NEW_MEMBER_BIT : 0));
        InitialMemberFingerprint.of(settings.initialMembers()).write(out);
        out.u64(settings.runId());
        ClusterId clusterId = peers.clusterId();
        out.text(clusterId == null ? "" : clusterId.value());
        writeMovedPeers(out);
        DirectoryId directory = peers.ownDirectory();
        if (directory != null) {
            directory.encode(out);
        }
        return HandshakeFrame.framed(out);
    }

    /**
     * Introduces moved members to each other. Their addresses reach the metadata only through a
     * majority of the voters, which may be unable to meet or to vote until then.
     */
    private void writeMovedPeers(Output out) {
        List<Map.Entry<String, String>> moved = new ArrayList<>();
        List<Peer> candidates = new ArrayList<>(peers.all());
        // If they do not all fit, each handshake names others.
        Collections.shuffle(candidates);
        int room =
                FrameReader.HANDSHAKE_LIMIT_BYTES
                        - out.size()
                        - Short.BYTES
                        - DirectoryId.ENCODED_BYTES;
        for (Peer peer : candidates) {
            HostPort address = peer.movedAddress();
            if (address != null) {
                room -=
                        2 * Short.BYTES
                                + (peer.id().value() + address)
                                        .getBytes(StandardCharsets.UTF_8)
                                        .length;
                if (room >= 0) {
                    moved.add(Map.entry(peer.id().value(), address.toString()));
                }
            }
        }

        out.varint(moved.size());
        for (Map.Entry<String, String> peer : moved) {
            out.text(peer.getKey());
            out.text(peer.getValue());
        }
    }

    private static Map<NodeId, HostPort> readMovedPeers(Input in) throws MalformedException {
        Map<NodeId, HostPort> moved = new TreeMap<>();
        for (int left = in.count(1); left > 0; left--) {
            moved.put(new NodeId(in.text()), HostPort.parse(in.text()));
        }
        return moved;
    }

    /**
     * Reads and validates the first frame of an incoming connection: a hello, or a non-member's
     * request.
     */
    Result readHello(byte[] bytes, int offset, int length) throws MalformedException {
        return read(HandshakeFrame.HELLO, bytes, offset, length);
    }

    /** Reads the reply to this node's hello, and checks that it comes from the expected node. */
    Result readWelcome(NodeId expected, byte[] bytes, int offset, int length)
            throws MalformedException {
        Result result = read(HandshakeFrame.WELCOME, bytes, offset, length);
        if (result instanceof Accepted accepted && !accepted.greeting().node().equals(expected)) {
            return new Rejected(
                    RejectionReason.OTHER_NODE,
                    "node "
                            + accepted.greeting().node()
                            + " responded where "
                            + expected
                            + " was expected");
        }
        return result;
    }

    private Result read(int expectedKind, byte[] bytes, int offset, int length)
            throws MalformedException {
        Input in = new Input(bytes, offset, length);
        HandshakeFrame frame = HandshakeFrame.read(in);
        int kind = frame.kind();
        ProtocolVersion version = frame.version();
        if (kind == HandshakeFrame.REJECTION) {
            return HandshakeFrame.readRejection(in);
        }
        boolean isNonMemberRequest =
                kind == HandshakeFrame.REQUEST && expectedKind == HandshakeFrame.HELLO;
        if (kind != expectedKind && !isNonMemberRequest) {
            throw new MalformedException(
                    "a handshake of kind " + kind + " where " + expectedKind + " is expected");
        }
        if (!version.isCompatibleWith(ProtocolVersion.CURRENT)) {
            return new Rejected(
                    RejectionReason.INCOMPATIBLE_VERSION,
                    "protocol "
                            + version
                            + " is incompatible with protocol "
                            + ProtocolVersion.CURRENT);
        }
        return isNonMemberRequest
                ? new NonMemberRequest(
                        Buffer.buffer(NonMemberFrame.readPayload(in)), negotiate(version))
                : readGreeting(in, version);
    }

    /** Returns the highest version that both sides support. */
    private static ProtocolVersion negotiate(ProtocolVersion remoteVersion) {
        return new ProtocolVersion(
                remoteVersion.major(),
                Math.min(remoteVersion.minor(), ProtocolVersion.CURRENT.minor()));
    }

    private Result validate(Greeting greeting, ProtocolVersion version) {
        NodeId node = greeting.node();
        ClusterId remoteCluster = greeting.clusterId();
        ClusterId localCluster = peers.clusterId();
        if (!greeting.bootstrapId().equals(settings.clusterId())) {
            return rejectOtherCluster(node, greeting.bootstrapId(), settings.clusterId());
        }
        // The cluster id of an unknown node is not checked. If this node was the only initial
        // member and lost its disk, it has bootstrapped again with a new cluster id, and no longer
        // knows the other members. It detects that from their higher epoch, in rejectUnknownNode.
        boolean isUnknownNode = peers.get(node) == null && !peers.isFormerMember(node);
        if (remoteCluster != null
                && localCluster != null
                && !remoteCluster.equals(localCluster)
                && !isUnknownNode) {
            return rejectOtherCluster(node, remoteCluster, localCluster);
        }
        if (node.equals(settings.self())) {
            return new Rejected(RejectionReason.SAME_NODE, "both sides are node " + node);
        }
        if (peers.isFormerMember(node)) {
            return new Rejected(
                    RejectionReason.FORMER_MEMBER,
                    "node "
                            + node
                            + " has left the cluster or was removed, and its id cannot be reused");
        }
        Peer peer = peers.get(node);
        if (peer == null) {
            return rejectUnknownNode(greeting);
        }
        if (!greeting.supportedVersion().isAtLeast(peers.requiredVersion())) {
            // That node would skip commands of the metadata log, and could not read its snapshots.
            return new Rejected(
                    RejectionReason.INCOMPATIBLE_VERSION,
                    "node " + node + " runs an older version, and the cluster's upgrade is final");
        }
        if (peers.isReplaced(greeting)) {
            return new Rejected(
                    RejectionReason.REPLACED_DIRECTORY,
                    "another data directory has taken the place of node %s at %s"
                            .formatted(node, greeting.peerAddress()));
        }
        if (peer.isConnectedToOtherRun(greeting.runId())) {
            return new Rejected(
                    RejectionReason.DUPLICATE_PROCESS,
                    "node %1$s is already running, and another process at %2$s also claims to be %1$s"
                            .formatted(node, greeting.peerAddress()));
        }
        Rejected rejected =
                remoteCluster == null ? checkInitialMembers(greeting, localCluster != null) : null;
        return rejected != null ? rejected : new Accepted(greeting, negotiate(version));
    }

    private static Rejected rejectOldRelease(NodeId node) {
        return new Rejected(
                RejectionReason.INCOMPATIBLE_VERSION,
                ("node %1$s runs a release before %2$s, from which there is no rolling upgrade to %3$s."
                                + " Stop every node of that release, and start it with %3$s")
                        .formatted(
                                node,
                                ClusterVersion.PREVIOUS.label(),
                                ClusterVersion.LATEST.label()));
    }

    private Rejected rejectOtherCluster(
            NodeId node, ClusterId remoteCluster, ClusterId localCluster) {
        return new Rejected(
                RejectionReason.OTHER_CLUSTER,
                "node "
                        + node
                        + " belongs to cluster "
                        + remoteCluster
                        + ", and "
                        + settings.self()
                        + " to cluster "
                        + localCluster);
    }

    /**
     * Returns a rejection if the lists of initial members differ, and otherwise null. Such nodes
     * would bootstrap different states, or belong to different clusters. Once the cluster has
     * formed, a node that starts empty may list the members' current addresses instead.
     */
    private @Nullable Rejected checkInitialMembers(Greeting greeting, boolean hasFormed) {
        Map.Entry<NodeId, HostPort> mismatch =
                greeting.initialMembers().firstDifference(settings.initialMembers());
        if (mismatch == null
                || (hasFormed
                        && greeting.initialMembers()
                                        .firstDifference(currentAddressesOfInitialMembers())
                                == null)) {
            return null;
        }
        return new Rejected(
                RejectionReason.OTHER_INITIAL_MEMBERS,
                "the cluster cannot form: --cluster must be the same list on each initial member, but node "
                        + greeting.node()
                        + " was given a different address for "
                        + mismatch.getKey()
                        + " than "
                        + settings.self()
                        + ", which was given "
                        + mismatch.getValue());
    }

    private SortedMap<NodeId, HostPort> currentAddressesOfInitialMembers() {
        SortedMap<NodeId, HostPort> addresses = new TreeMap<>(settings.initialMembers());
        addresses.replaceAll((initialMember, initialAddress) -> {
            Peer peer = peers.get(initialMember);
            return peer == null ? settings.advertised() : peer.address();
        });
        return addresses;
    }

    /** Either the sender is not a member, or this node has not yet learned that it is. */
    private Rejected rejectUnknownNode(Greeting greeting) {
        NodeId node = greeting.node();
        Epoch localEpoch = epoch.get();
        boolean isAhead = greeting.epoch().compareTo(localEpoch) > 0;
        if (isAhead) {
            peers.notifyUnknownNodeWithNewerEpoch(node, greeting.epoch());
        }
        return new Rejected(
                RejectionReason.UNKNOWN_NODE,
                "node "
                        + node
                        + " is not a member of the cluster"
                        + (isAhead
                                ? " as node %s knows it at epoch %s; but %s is at epoch %s"
                                        .formatted(
                                                settings.self(), localEpoch, node, greeting.epoch())
                                : ""));
    }

    private Result readGreeting(Input in, ProtocolVersion version) throws MalformedException {
        try {
            ClusterId bootstrapId = new ClusterId(in.text());
            NodeId node = new NodeId(in.text());
            int loopIndex = in.u8();
            int loopCount = in.u16();
            skipIncarnations(in);
            Epoch epoch = new Epoch(in.u64());
            HostPort peerAddress = HostPort.parse(in.text());
            HostPort httpAddress = HostPort.parse(in.text());
            int frameBytes = in.u32();
            if (loopIndex >= loopCount || frameBytes < FrameReader.HANDSHAKE_LIMIT_BYTES) {
                throw new MalformedException(
                        "invalid loop index or frame limit: loop "
                                + loopIndex
                                + " of "
                                + loopCount
                                + ", frames of "
                                + frameBytes
                                + " bytes");
            }
            long features = in.u64();
            // The greetings of such releases lack some of the remaining fields.
            if ((features & Greeting.REQUIRED_FEATURES) != Greeting.REQUIRED_FEATURES) {
                return bootstrapId.equals(settings.clusterId())
                        ? rejectOldRelease(node)
                        : rejectOtherCluster(node, bootstrapId, settings.clusterId());
            }
            return validate(
                    new Greeting(
                            bootstrapId,
                            node,
                            loopIndex,
                            loopCount,
                            epoch,
                            peerAddress,
                            httpAddress,
                            frameBytes,
                            features,
                            InitialMemberFingerprint.read(in),
                            in.u64(),
                            readCluster(in),
                            readMovedPeers(in),
                            DirectoryId.decodeIfPresent(in)),
                    version);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static @Nullable ClusterId readCluster(Input in) throws MalformedException {
        String clusterId = in.text();
        return clusterId.isEmpty() ? null : new ClusterId(clusterId);
    }

    /** Skips the incarnations of the sender's shards, which only releases before 0.10.0 send. */
    private static void skipIncarnations(Input in) throws MalformedException {
        for (int count = in.count(Long.BYTES); count > 0; count--) {
            long _ = in.u64();
        }
    }
}
