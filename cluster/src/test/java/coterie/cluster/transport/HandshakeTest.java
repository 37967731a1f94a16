package coterie.cluster.transport;

import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberDirectories;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import coterie.storage.binary.MalformedException;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HandshakeTest {

    private static final ClusterId OTHER_CLUSTER_ID = new ClusterId("00000000deadbeef");

    private final TransportFixture fixture = new TransportFixture();
    private final RecordingPeerListener listener = new RecordingPeerListener();

    @AfterEach
    void close() {
        fixture.close();
    }

    private byte[] helloOf(PeerSettings settings) {
        return withoutLength(RawPeer.handshake(settings).hello(0).getBytes());
    }

    private static byte[] withoutLength(byte[] frame) {
        return Arrays.copyOfRange(frame, FrameReader.HEADER_BYTES, frame.length);
    }

    private Handshake.Result readHelloAtN1(byte[] hello) throws MalformedException {
        return RawPeer.handshake(fixture.settings(N1)).readHello(hello, 0, hello.length);
    }

    @Test
    void helloAndRejectionHaveAStableEncoding() {
        var address = new HostPort("h", 1);
        PeerSettings settings =
                new PeerSettings(
                        TransportFixture.CLUSTER,
                        N1,
                        address,
                        address,
                        new HostPort("h", 2),
                        fixture.settings(N1).peers(),
                        TransportFixture.LIMITS);
        Peers peers = new Peers(settings, new TransportCounters());
        peers.setDirectories(new DirectoryId(5, true), MemberDirectories.NONE);
        Handshake handshake = new Handshake(settings, peers, 1, () -> new Epoch(3));
        assertThat(HexFormat.of().formatHex(handshake.hello(0).getBytes()))
                .isEqualTo(
                        "00000051"
                                + "436f7465"
                                + "01"
                                + "0001"
                                + "0000"
                                + "10"
                                + "30303030303030306330376532316530"
                                + "02"
                                + "6e31"
                                + "00"
                                + "0001"
                                + "00"
                                + "0000000000000003"
                                + "03"
                                + "683a31"
                                + "03"
                                + "683a32"
                                + "00010000"
                                + "0000000000001f7b"
                                + "00"
                                + "0000000000000000"
                                + "00"
                                + "00"
                                + "02"
                                + "0000000000000005");
        assertThat(
                        HexFormat.of()
                                .formatHex(
                                        HandshakeFrame.rejection(
                                                        RejectionReason.OTHER_CLUSTER, "no")
                                                .getBytes()))
                .isEqualTo("0000000d" + "436f7465" + "03" + "0001" + "0000" + "03" + "02" + "6e6f");
    }

    @Test
    void acceptsAMemberAndReturnsItsGreeting() throws Exception {
        assertThat(readHelloAtN1(helloOf(fixture.settings(N2))))
                .isInstanceOfSatisfying(
                        Handshake.Accepted.class,
                        accepted -> {
                            assertThat(accepted.version()).isEqualTo(ProtocolVersion.CURRENT);
                            assertThat(accepted.greeting())
                                    .isEqualTo(
                                            new Greeting(
                                                    TransportFixture.CLUSTER,
                                                    N2,
                                                    0,
                                                    1,
                                                    Epoch.FIRST,
                                                    fixture.address(N2),
                                                    new HostPort("127.0.0.1", 8000),
                                                    TransportFixture.LIMITS.frameBytes(),
                                                    Greeting.FEATURES,
                                                    new InitialMemberFingerprint(List.of()),
                                                    0,
                                                    null,
                                                    Map.of(),
                                                    null));
                        });
    }

    @Test
    void incarnationsInTheHelloOfRelease09AreSkipped() throws Exception {
        byte[] hello = helloOf(fixture.settings(N2));
        int countOffset = 32;
        assertThat(hello[countOffset]).isZero();
        byte[] oldHello =
                ByteBuffer.allocate(hello.length + 2 * Long.BYTES)
                        .put(hello, 0, countOffset)
                        .put((byte) 2)
                        .putLong(7)
                        .putLong(8)
                        .put(hello, countOffset + 1, hello.length - countOffset - 1)
                        .array();

        assertThat(readHelloAtN1(oldHello))
                .isInstanceOf(Handshake.Accepted.class)
                .isEqualTo(readHelloAtN1(hello));
    }

    @Test
    void negotiatesLowerMinorVersionWithNewerPeerAndIgnoresTrailingBytes() throws Exception {
        byte[] hello = Arrays.copyOf(helloOf(fixture.settings(N2)), 200);
        hello[8] = 9;
        assertThat(readHelloAtN1(hello))
                .isInstanceOfSatisfying(
                        Handshake.Accepted.class,
                        accepted ->
                                assertThat(accepted.version()).isEqualTo(ProtocolVersion.CURRENT));
    }

    private PeerSettings settingsWithInitialMembers(NodeId self, int portOfN2) {
        PeerSettings settings = fixture.settings(self);
        return new PeerSettings(
                settings.clusterId(),
                self,
                settings.bind(),
                settings.advertised(),
                settings.httpAdvertised(),
                settings.peers(),
                new TreeMap<>(Map.of(N1, new HostPort("h", 1), N2, new HostPort("h", portOfN2))),
                0,
                settings.limits(),
                PeerAuthenticator.NONE,
                false,
                false);
    }

    @Test
    void rejectsDifferentInitialMemberListAndNamesTheDifference() throws Exception {
        byte[] hello = helloOf(settingsWithInitialMembers(N2, 2));
        assertThat(
                        RawPeer.handshake(settingsWithInitialMembers(N1, 2))
                                .readHello(hello, 0, hello.length))
                .isInstanceOf(Handshake.Accepted.class);
        assertThat(readHelloAtN1(hello)).isInstanceOf(Handshake.Accepted.class);
        assertThat(
                        RawPeer.handshake(settingsWithInitialMembers(N1, 3))
                                .readHello(hello, 0, hello.length))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.OTHER_INITIAL_MEMBERS,
                                "the cluster cannot form: --cluster must be the same list on each"
                                        + " initial member, but node n2 was given a different address"
                                        + " for n2 than n1, which was given h:3"));
    }

    /**
     * A member's address has changed since bootstrap, so the original list of initial members is
     * out of date.
     */
    @Test
    void formedClusterAcceptsWipedInitialMemberThatListsCurrentAddresses() throws Exception {
        byte[] hello = helloOf(settingsWithInitialMembers(N2, 3));
        PeerSettings settings = settingsWithInitialMembers(N1, 2);
        Peers peers = new Peers(settings, new TransportCounters());
        Handshake formedClusterHandshake = handshake(settings, peers);
        peers.setClusterId(OTHER_CLUSTER_ID);
        assertThat(formedClusterHandshake.readHello(hello, 0, hello.length))
                .isInstanceOf(Handshake.Rejected.class);

        peers.setMembers(Map.of(N2, new HostPort("h", 3)), Set.of());
        byte[] movedHello = helloOf(settingsWithCurrentAddresses(settings, N2));

        assertThat(formedClusterHandshake.readHello(movedHello, 0, movedHello.length))
                .isInstanceOf(Handshake.Accepted.class);
    }

    /**
     * Returns settings whose initial members have their current addresses. For n1 that is its
     * advertised address.
     */
    private static PeerSettings settingsWithCurrentAddresses(PeerSettings n1Settings, NodeId self) {
        return new PeerSettings(
                n1Settings.clusterId(),
                self,
                n1Settings.bind(),
                n1Settings.advertised(),
                n1Settings.httpAdvertised(),
                n1Settings.peers(),
                new TreeMap<>(Map.of(N1, n1Settings.advertised(), N2, new HostPort("h", 3))),
                0,
                n1Settings.limits(),
                PeerAuthenticator.NONE,
                false,
                false);
    }

    private static Handshake handshake(PeerSettings settings, Peers peers) {
        return new Handshake(settings, peers, 1, () -> Epoch.FIRST);
    }

    /** Both clusters were bootstrapped with the same node names. */
    @Test
    void rejectsNodeWithSameBootstrapIdButDifferentClusterId() throws Exception {
        PeerSettings remoteSettings = fixture.settings(N2);
        Peers remotePeers = new Peers(remoteSettings, new TransportCounters());
        Peers localPeers = new Peers(fixture.settings(N1), new TransportCounters());
        Handshake handshake = handshake(fixture.settings(N1), localPeers);
        localPeers.setClusterId(OTHER_CLUSTER_ID);
        byte[] helloWithoutId =
                withoutLength(handshake(remoteSettings, remotePeers).hello(0).getBytes());
        assertThat(handshake.readHello(helloWithoutId, 0, helloWithoutId.length))
                .isInstanceOf(Handshake.Accepted.class);

        remotePeers.setClusterId(new ClusterId("00000000000000aa"));
        byte[] foreignHello =
                withoutLength(handshake(remoteSettings, remotePeers).hello(0).getBytes());

        assertThat(handshake.readHello(foreignHello, 0, foreignHello.length))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.OTHER_CLUSTER,
                                "node n2 belongs to cluster 00000000000000aa,"
                                        + " and n1 to cluster 00000000deadbeef"));
    }

    private PeerSettings settingsWithRunId(NodeId self, long runId) {
        PeerSettings settings = fixture.settings(self);
        return new PeerSettings(
                settings.clusterId(),
                self,
                settings.bind(),
                settings.advertised(),
                settings.httpAdvertised(),
                settings.peers(),
                settings.initialMembers(),
                runId,
                settings.limits(),
                PeerAuthenticator.NONE,
                false,
                false);
    }

    @Test
    void rejectsSecondProcessWithSameNodeIdWhileTheFirstIsConnected() throws Exception {
        PeerTransport n1 = fixture.start(settingsWithRunId(N1, 1), listener);
        PeerTransport n2 = fixture.start(settingsWithRunId(N2, 2), new RecordingPeerListener());
        listener.waitFor("connected n2");
        Await.until(
                "n1 has accepted the connection", () -> n1.statistics().incomingConnections() == 1);

        try (RawPeer duplicate = new RawPeer(fixture.address(N1))) {
            assertThat(duplicate.sendHello(settingsWithRunId(N2, 3), settingsWithRunId(N1, 1)))
                    .isInstanceOfSatisfying(
                            Handshake.RejectedByPeer.class,
                            rejected -> {
                                assertThat(rejected.reason())
                                        .isEqualTo(RejectionReason.DUPLICATE_PROCESS);
                                assertThat(rejected.detail())
                                        .contains("node n2 is already running");
                            });
        }
        TransportFixture.await(n2.abort());
        listener.waitFor("disconnected n2");
        Await.until("the connection is closed", () -> n1.statistics().incomingConnections() == 0);

        try (RawPeer successor = new RawPeer(fixture.address(N1))) {
            assertThat(successor.sendHello(settingsWithRunId(N2, 3), settingsWithRunId(N1, 1)))
                    .isInstanceOf(Handshake.Accepted.class);
        }
    }

    @Test
    void aReplacedDirectoryIsDisconnectedAndRejectedInBothDirections() throws Exception {
        RecordingPeerListener oldListener = new RecordingPeerListener();
        PeerTransport old = fixture.start(settingsWithRunId(N2, 2), oldListener);
        old.setDirectories(new DirectoryId(1, true), MemberDirectories.NONE);
        PeerTransport n1 = fixture.start(settingsWithRunId(N1, 1), listener);
        listener.waitFor("connected n2");
        oldListener.waitFor("connected n1");

        n1.setDirectories(
                new DirectoryId(7, true),
                new MemberDirectories(
                        new TreeMap<>(
                                Map.of(
                                        N2,
                                        new MemberDirectories.Registration(2, 0, List.of(1L))))));

        listener.waitFor("disconnected n2");
        oldListener.waitFor("replaced, says n1");
        try (RawPeer successor = new RawPeer(fixture.address(N1))) {
            assertThat(successor.sendHello(settingsWithRunId(N2, 3), settingsWithRunId(N1, 1)))
                    .isInstanceOf(Handshake.Accepted.class);
        }
        assertThat(n1.statistics().outgoingConnections()).isZero();
    }

    @Test
    void rejectsDifferentMajorVersionWithoutReadingTheBody() throws Exception {
        byte[] hello = Arrays.copyOf(helloOf(fixture.settings(N2)), 9);
        hello[6] = 2;
        assertThat(readHelloAtN1(hello))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.INCOMPATIBLE_VERSION,
                                "protocol 2.0 is incompatible with protocol 1.0"));
    }

    @Test
    void rejectionOfAnotherClusterNamesBothClusterIds() throws Exception {
        assertThat(
                        readHelloAtN1(
                                helloOf(
                                        fixture.settings(
                                                OTHER_CLUSTER_ID, N2, TransportFixture.LIMITS))))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.OTHER_CLUSTER,
                                "node n2 belongs to cluster 00000000deadbeef, and n1 to cluster"
                                        + " 00000000c07e21e0"));
    }

    @Test
    void rejectsNonMembersAndItsOwnNodeId() throws Exception {
        assertThat(readHelloAtN1(helloOf(fixture.settings(new NodeId("n9")))))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.UNKNOWN_NODE,
                                "node n9 is not a member of the cluster"));
        assertThat(readHelloAtN1(helloOf(fixture.settings(N1))))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.SAME_NODE, "both sides are node n1"));
    }

    @Test
    void rejectsTruncatedHello() {
        byte[] hello = helloOf(fixture.settings(N2));
        for (int length = 0; length < hello.length; length++) {
            byte[] truncated = Arrays.copyOf(hello, length);
            assertThatThrownBy(() -> readHelloAtN1(truncated))
                    .isInstanceOf(MalformedException.class);
        }
    }

    @Test
    void acceptsNonMemberRequestUnlessTruncatedOrIncompatible() throws Exception {
        byte[] request = withoutLength(NonMemberFrame.encodeRequest(new byte[] {1, 2}).getBytes());
        assertThat(readHelloAtN1(request))
                .isEqualTo(
                        new Handshake.NonMemberRequest(
                                Buffer.buffer(new byte[] {1, 2}), ProtocolVersion.CURRENT));
        for (int length = 0; length < request.length; length++) {
            byte[] truncated = Arrays.copyOf(request, length);
            assertThatThrownBy(() -> readHelloAtN1(truncated))
                    .isInstanceOf(MalformedException.class);
        }
        request[6] = 2;
        assertThat(readHelloAtN1(request))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.INCOMPATIBLE_VERSION,
                                "protocol 2.0 is incompatible with protocol 1.0"));
    }

    @Test
    void rejectsRequestFrameWhenAWelcomeIsExpected() {
        byte[] request = withoutLength(NonMemberFrame.encodeRequest(new byte[] {1, 2}).getBytes());
        assertThatThrownBy(() ->
                        RawPeer.handshake(fixture.settings(N1))
                                .readWelcome(N2, request, 0, request.length))
                .isInstanceOf(MalformedException.class)
                .hasMessageContaining("kind 4 where 2");
    }

    @Test
    void rejectsWelcomeFromAnUnexpectedNode() throws Exception {
        Handshake n3Handshake = RawPeer.handshake(fixture.settings(TransportFixture.N3));
        var accepted =
                (Handshake.Accepted)
                        n3Handshake.readHello(
                                helloOf(fixture.settings(N1)),
                                0,
                                helloOf(fixture.settings(N1)).length);
        byte[] welcome = withoutLength(n3Handshake.welcome(accepted, 0).getBytes());
        assertThat(
                        RawPeer.handshake(fixture.settings(N1))
                                .readWelcome(N2, welcome, 0, welcome.length))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.OTHER_NODE,
                                "node n3 responded where n2 was expected"));
    }

    @Test
    void nodesOfDifferentClustersNeverConnect() throws Exception {
        PeerTransport local = fixture.start(fixture.settings(N1), listener);
        PeerTransport remote =
                fixture.start(
                        fixture.settings(OTHER_CLUSTER_ID, N2, TransportFixture.LIMITS),
                        new RecordingPeerListener());
        listener.waitFor("disconnected n2");
        Await.until(
                "both nodes have rejected twice",
                () -> rejections(local) > 1 && rejections(remote) > 1);
        assertThat(remote.statistics().rejectedHandshakes().get(RejectionReason.OTHER_CLUSTER))
                .isGreaterThan(1);
        assertThat(local.statistics().outgoingConnections()).isZero();
        assertThat(local.statistics().incomingConnections()).isZero();
    }

    private static long rejections(PeerTransport transport) {
        return transport
                .statistics()
                .rejectedByPeers()
                .getOrDefault(RejectionReason.OTHER_CLUSTER, 0L);
    }

    @Test
    void repeatedRejectionIsLoggedOnceUntilEvicted() {
        RejectionLog log = new RejectionLog();
        assertThat(log.log("h", RejectionReason.UNKNOWN_NODE, "node x")).isTrue();
        assertThat(log.log("h", RejectionReason.UNKNOWN_NODE, "node x")).isFalse();
        for (int i = 0; i < RejectionLog.MAX_ENTRIES; i++) {
            assertThat(log.log("h" + i, RejectionReason.UNKNOWN_NODE, "node x")).isTrue();
        }
        assertThat(log.log("h", RejectionReason.UNKNOWN_NODE, "node x")).isTrue();
    }

    @ParameterizedTest
    @EnumSource(to = "V0_9")
    void releaseBeforeTheLastIsToldHowToUpgrade(ClusterVersion release) throws Exception {
        byte[] hello = ReleasedGreetings.of(release, HandshakeFrame.HELLO, fixture.settings(N2));
        byte[] welcome =
                ReleasedGreetings.of(release, HandshakeFrame.WELCOME, fixture.settings(N2));
        var expected =
                new Handshake.Rejected(
                        RejectionReason.INCOMPATIBLE_VERSION,
                        "node n2 runs a release before 0.10, from which there is no rolling upgrade to"
                                + " 0.11. Stop every node of that release, and start it with 0.11");

        assertThat(readHelloAtN1(hello)).isEqualTo(expected);
        assertThat(
                        RawPeer.handshake(fixture.settings(N1))
                                .readWelcome(N2, welcome, 0, welcome.length))
                .isEqualTo(expected);
    }

    /** As an incompatible version, it would keep this node from migrating its own cluster. */
    @Test
    void oldReleaseOfAnotherClusterIsRejectedAsThat() throws Exception {
        PeerSettings stranger = fixture.settings(OTHER_CLUSTER_ID, N2, TransportFixture.LIMITS);

        assertThat(
                        readHelloAtN1(
                                ReleasedGreetings.of(
                                        ClusterVersion.V0_1, HandshakeFrame.HELLO, stranger)))
                .isInstanceOfSatisfying(
                        Handshake.Rejected.class,
                        rejected ->
                                assertThat(rejected.reason())
                                        .isEqualTo(RejectionReason.OTHER_CLUSTER));
    }

    @Test
    void lastReleaseIsAcceptedUntilTheUpgradeIsFinal() throws Exception {
        byte[] hello =
                ReleasedGreetings.of(
                        ClusterVersion.PREVIOUS, HandshakeFrame.HELLO, fixture.settings(N2));
        Peers peers = new Peers(fixture.settings(N1), new TransportCounters());
        Handshake handshake = handshake(fixture.settings(N1), peers);
        assertThat(handshake.readHello(hello, 0, hello.length))
                .isInstanceOf(Handshake.Accepted.class);

        peers.requireVersion(ClusterVersion.LATEST);

        assertThat(handshake.readHello(hello, 0, hello.length))
                .isEqualTo(
                        new Handshake.Rejected(
                                RejectionReason.INCOMPATIBLE_VERSION,
                                "node n2 runs an older version, and the cluster's upgrade is final"));
    }
}
