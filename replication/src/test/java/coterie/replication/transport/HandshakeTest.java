package coterie.replication.transport;

import static coterie.replication.transport.Fixture.N1;
import static coterie.replication.transport.Fixture.N2;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import io.vertx.core.buffer.Buffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandshakeTest {

    private static final ClusterId OTHER = new ClusterId("00000000deadbeef");

    private final Fixture fixture = new Fixture();
    private final Recorder heard = new Recorder();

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

    private Handshake.Verdict judge(byte[] hello) throws MalformedException {
        return RawPeer.handshake(fixture.settings(N1)).judge(hello, 0, hello.length);
    }

    @Test
    void hasTheseBytes() {
        var address = new HostPort("h", 1);
        PeerSettings settings =
                new PeerSettings(
                        Fixture.CLUSTER,
                        N1,
                        address,
                        address,
                        new HostPort("h", 2),
                        fixture.settings(N1).peers(),
                        Fixture.LIMITS);
        Handshake handshake =
                new Handshake(
                        settings,
                        new Peers(settings, new TransportCounters()),
                        1,
                        () -> List.of(7L),
                        () -> new Epoch(3));
        assertThat(HexFormat.of().formatHex(handshake.hello(0).getBytes()))
                .isEqualTo(
                        "0000004f"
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
                                + "01"
                                + "0000000000000007"
                                + "0000000000000003"
                                + "03"
                                + "683a31"
                                + "03"
                                + "683a32"
                                + "00010000"
                                + "000000000000001b"
                                + "00"
                                + "0000000000000000"
                                + "00");
        assertThat(
                        HexFormat.of()
                                .formatHex(
                                        HandshakeFrame.rejection(
                                                        RejectionReason.OTHER_CLUSTER, "no")
                                                .getBytes()))
                .isEqualTo("0000000d" + "436f7465" + "03" + "0001" + "0000" + "03" + "02" + "6e6f");
    }

    @Test
    void acceptsAMemberAndTellsWhatItSaid() throws Exception {
        assertThat(judge(helloOf(fixture.settings(N2))))
                .isInstanceOfSatisfying(
                        Handshake.Accepted.class,
                        accepted -> {
                            assertThat(accepted.version()).isEqualTo(ProtocolVersion.CURRENT);
                            assertThat(accepted.greeting())
                                    .isEqualTo(
                                            new Greeting(
                                                    Fixture.CLUSTER,
                                                    N2,
                                                    0,
                                                    1,
                                                    List.of(1L),
                                                    Epoch.FIRST,
                                                    fixture.address(N2),
                                                    new HostPort("127.0.0.1", 8000),
                                                    Fixture.LIMITS.frameBytes(),
                                                    Greeting.FEATURES));
                        });
    }

    @Test
    void agreesOnTheLowerMinorVersionWithANewerPeerAndIgnoresWhatItAppends() throws Exception {
        byte[] hello = Arrays.copyOf(helloOf(fixture.settings(N2)), 200);
        hello[8] = 9;
        assertThat(judge(hello))
                .isInstanceOfSatisfying(
                        Handshake.Accepted.class,
                        accepted ->
                                assertThat(accepted.version()).isEqualTo(ProtocolVersion.CURRENT));
    }

    private PeerSettings initial(NodeId self, int portOfN2) {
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
                false);
    }

    @Test
    void rejectsAInitialMemberThatWasGivenAnotherListAndSaysWhereItDiffers() throws Exception {
        byte[] hello = helloOf(initial(N2, 2));
        assertThat(RawPeer.handshake(initial(N1, 2)).judge(hello, 0, hello.length))
                .isInstanceOf(Handshake.Accepted.class);
        assertThat(judge(hello)).isInstanceOf(Handshake.Accepted.class);
        assertThat(RawPeer.handshake(initial(N1, 3)).judge(hello, 0, hello.length))
                .isEqualTo(
                        new Handshake.Refused(
                                RejectionReason.OTHER_FOUNDERS,
                                "the cluster cannot form: --cluster must be the same list on each"
                                        + " initial member, but node n2 was given a different address"
                                        + " for n2 than n1, which was given h:3"));
    }

    /** The cluster knows where its members are by now, and the list of its founding does not. */
    @Test
    void takesAInitialMemberThatBeginsAnewWhereTheClusterHasMoved() throws Exception {
        byte[] hello = helloOf(initial(N2, 3));
        PeerSettings settings = initial(N1, 2);
        Peers peers = new Peers(settings, new TransportCounters());
        Handshake formed = handshake(settings, peers);
        peers.clusterIs(OTHER);
        assertThat(formed.judge(hello, 0, hello.length)).isInstanceOf(Handshake.Refused.class);

        peers.membersAre(Map.of(N2, new HostPort("h", 3)), Set.of());
        byte[] moved = helloOf(moved(settings, N2));

        assertThat(formed.judge(moved, 0, moved.length)).isInstanceOf(Handshake.Accepted.class);
    }

    /** Told where all are found now: this node at the address that it gives in its handshakes. */
    private static PeerSettings moved(PeerSettings ofN1, NodeId self) {
        return new PeerSettings(
                ofN1.clusterId(),
                self,
                ofN1.bind(),
                ofN1.advertised(),
                ofN1.httpAdvertised(),
                ofN1.peers(),
                new TreeMap<>(Map.of(N1, ofN1.advertised(), N2, new HostPort("h", 3))),
                0,
                ofN1.limits(),
                PeerAuthenticator.NONE,
                false);
    }

    private static Handshake handshake(PeerSettings settings, Peers peers) {
        return new Handshake(settings, peers, 1, () -> List.of(1L), () -> Epoch.FIRST);
    }

    /** Both were founded by the same list of names. */
    @Test
    void rejectsANodeOfAClusterThatHasAnotherIdOfItsOwn() throws Exception {
        PeerSettings theirs = fixture.settings(N2);
        Peers there = new Peers(theirs, new TransportCounters());
        Peers here = new Peers(fixture.settings(N1), new TransportCounters());
        Handshake judge = handshake(fixture.settings(N1), here);
        here.clusterIs(OTHER);
        byte[] unknowing = withoutLength(handshake(theirs, there).hello(0).getBytes());
        assertThat(judge.judge(unknowing, 0, unknowing.length))
                .isInstanceOf(Handshake.Accepted.class);

        there.clusterIs(new ClusterId("00000000000000aa"));
        byte[] foreign = withoutLength(handshake(theirs, there).hello(0).getBytes());

        assertThat(judge.judge(foreign, 0, foreign.length))
                .isEqualTo(
                        new Handshake.Refused(
                                RejectionReason.OTHER_CLUSTER,
                                "node n2 belongs to cluster 00000000000000aa,"
                                        + " and n1 to cluster 00000000deadbeef"));
    }

    private PeerSettings living(NodeId self, long life) {
        PeerSettings settings = fixture.settings(self);
        return new PeerSettings(
                settings.clusterId(),
                self,
                settings.bind(),
                settings.advertised(),
                settings.httpAdvertised(),
                settings.peers(),
                settings.initialMembers(),
                life,
                settings.limits(),
                PeerAuthenticator.NONE,
                false);
    }

    @Test
    void rejectsASecondProcessOfANameAsLongAsTheFirstIsThere() throws Exception {
        PeerTransport one = fixture.start(living(N1, 1), heard);
        PeerTransport two = fixture.start(living(N2, 2), new Recorder());
        heard.waitFor("connected n2");
        Fixture.until(() -> one.statistics().incomingConnections() == 1);

        try (RawPeer copy = new RawPeer(fixture.address(N1))) {
            assertThat(copy.greet(living(N2, 3), living(N1, 1)))
                    .isInstanceOfSatisfying(
                            Handshake.RefusedByPeer.class,
                            rejected -> {
                                assertThat(rejected.reason()).isEqualTo(RejectionReason.RUNS_TWICE);
                                assertThat(rejected.detail())
                                        .contains("node n2 is already running");
                            });
        }
        Fixture.await(two.abort());
        heard.waitFor("disconnected n2");
        Fixture.until(() -> one.statistics().incomingConnections() == 0);

        try (RawPeer next = new RawPeer(fixture.address(N1))) {
            assertThat(next.greet(living(N2, 3), living(N1, 1)))
                    .isInstanceOf(Handshake.Accepted.class);
        }
    }

    @Test
    void rejectsAnotherMajorVersionWithoutReadingOn() throws Exception {
        byte[] hello = Arrays.copyOf(helloOf(fixture.settings(N2)), 9);
        hello[6] = 2;
        assertThat(judge(hello))
                .isEqualTo(
                        new Handshake.Refused(
                                RejectionReason.INCOMPATIBLE_VERSION,
                                "protocol 2.0 is incompatible with protocol 1.0"));
    }

    @Test
    void namesBothClustersWhenItRejectsOne() throws Exception {
        assertThat(judge(helloOf(fixture.settings(OTHER, N2, Fixture.LIMITS))))
                .isEqualTo(
                        new Handshake.Refused(
                                RejectionReason.OTHER_CLUSTER,
                                "node n2 belongs to cluster 00000000deadbeef, and n1 to cluster"
                                        + " 00000000c07e21e0"));
    }

    @Test
    void rejectsStrangersAndItsOwnName() throws Exception {
        assertThat(judge(helloOf(fixture.settings(new NodeId("n9")))))
                .isEqualTo(
                        new Handshake.Refused(
                                RejectionReason.UNKNOWN_NODE,
                                "node n9 is not a member of the cluster"));
        assertThat(judge(helloOf(fixture.settings(N1))))
                .isEqualTo(
                        new Handshake.Refused(RejectionReason.SAME_NODE, "both sides are node n1"));
    }

    @Test
    void takesNoTruncatedHandshakeButThoseOfOlderVersions() throws Exception {
        byte[] hello = helloOf(fixture.settings(N2));
        Set<Integer> whole = Set.of(hello.length - 10, hello.length - 9, hello.length - 1);
        for (int length : whole) {
            assertThat(judge(Arrays.copyOf(hello, length))).isInstanceOf(Handshake.Accepted.class);
        }
        for (int length = 0; length < hello.length; length++) {
            if (whole.contains(length)) {
                continue;
            }
            byte[] cut = Arrays.copyOf(hello, length);
            assertThatThrownBy(() -> judge(cut)).isInstanceOf(MalformedException.class);
        }
    }

    @Test
    void readsARequestInsteadOfAHelloAndNoneThatIsCut() throws Exception {
        byte[] ask = withoutLength(NonMemberFrame.ask(new byte[] {1, 2}).getBytes());
        assertThat(judge(ask))
                .isEqualTo(
                        new Handshake.Asked(
                                Buffer.buffer(new byte[] {1, 2}), ProtocolVersion.CURRENT));
        for (int length = 0; length < ask.length; length++) {
            byte[] cut = Arrays.copyOf(ask, length);
            assertThatThrownBy(() -> judge(cut)).isInstanceOf(MalformedException.class);
        }
        ask[6] = 2;
        assertThat(judge(ask))
                .isEqualTo(
                        new Handshake.Refused(
                                RejectionReason.INCOMPATIBLE_VERSION,
                                "protocol 2.0 is incompatible with protocol 1.0"));
    }

    @Test
    void takesNoRequestForAWelcome() {
        byte[] ask = withoutLength(NonMemberFrame.ask(new byte[] {1, 2}).getBytes());
        assertThatThrownBy(() ->
                        RawPeer.handshake(fixture.settings(N1)).answer(N2, ask, 0, ask.length))
                .isInstanceOf(MalformedException.class)
                .hasMessageContaining("kind 4 where 2");
    }

    @Test
    void doesNotTakeAnotherNodeForTheOneItLooksFor() throws Exception {
        Handshake three = RawPeer.handshake(fixture.settings(Fixture.N3));
        var accepted =
                (Handshake.Accepted)
                        three.judge(
                                helloOf(fixture.settings(N1)),
                                0,
                                helloOf(fixture.settings(N1)).length);
        byte[] welcome = withoutLength(three.welcome(accepted, 0).getBytes());
        assertThat(RawPeer.handshake(fixture.settings(N1)).answer(N2, welcome, 0, welcome.length))
                .isEqualTo(
                        new Handshake.Refused(
                                RejectionReason.OTHER_NODE,
                                "node n3 responded where n2 was expected"));
    }

    @Test
    void keepsTwoClustersApart() throws Exception {
        PeerTransport ours = fixture.start(fixture.settings(N1), heard);
        PeerTransport theirs =
                fixture.start(fixture.settings(OTHER, N2, Fixture.LIMITS), new Recorder());
        heard.waitFor("disconnected n2");
        Fixture.until(() -> refusals(ours) > 1 && refusals(theirs) > 1);
        assertThat(theirs.statistics().rejectedHandshakes().get(RejectionReason.OTHER_CLUSTER))
                .isGreaterThan(1);
        assertThat(ours.statistics().outgoingConnections()).isZero();
        assertThat(ours.statistics().incomingConnections()).isZero();
    }

    private static long refusals(PeerTransport transport) {
        return transport
                .statistics()
                .rejectedByPeers()
                .getOrDefault(RejectionReason.OTHER_CLUSTER, 0L);
    }

    @Test
    void saysOnlyOnceWhyItRejects() {
        RejectionLog log = new RejectionLog();
        assertThat(log.log("h", RejectionReason.UNKNOWN_NODE, "node x")).isTrue();
        assertThat(log.log("h", RejectionReason.UNKNOWN_NODE, "node x")).isFalse();
        for (int i = 0; i < RejectionLog.REMEMBERED; i++) {
            assertThat(log.log("h" + i, RejectionReason.UNKNOWN_NODE, "node x")).isTrue();
        }
        assertThat(log.log("h", RejectionReason.UNKNOWN_NODE, "node x")).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, V0_1, V0_2", "3, V0_2, V0_3", "11, V0_3, V0_4"})
    void rejectsAReleaseOnceTheClusterHasANewerVersion(
            byte announced, ClusterVersion own, ClusterVersion newer) throws Exception {
        String hello = HexFormat.of().formatHex(helloOf(fixture.settings(N2)));
        int features = hello.lastIndexOf(HexFormat.of().toHexDigits(Greeting.FEATURES));
        byte[] old = HexFormat.of().parseHex(hello);
        old[features / 2 + Long.BYTES - 1] = announced;
        PeerSettings settings = fixture.settings(N1);
        Peers peers = new Peers(settings, new TransportCounters());
        Handshake handshake =
                new Handshake(settings, peers, 1, () -> List.of(7L), () -> Epoch.FIRST);
        peers.requireVersion(own);
        assertThat(handshake.judge(old, 0, old.length)).isInstanceOf(Handshake.Accepted.class);

        peers.requireVersion(newer);

        assertThat(handshake.judge(old, 0, old.length)).asString().contains("INCOMPATIBLE_VERSION");
    }
}
