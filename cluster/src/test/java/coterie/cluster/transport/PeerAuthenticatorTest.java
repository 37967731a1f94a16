package coterie.cluster.transport;

import static coterie.cluster.transport.PeerAuthenticator.Rollout.ACCEPT;
import static coterie.cluster.transport.PeerAuthenticator.Rollout.PREFER;
import static coterie.cluster.transport.PeerAuthenticator.Rollout.REQUIRE;
import static coterie.cluster.transport.TransportFixture.N1;
import static coterie.cluster.transport.TransportFixture.N2;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.message.PeerReply;
import coterie.cluster.transport.PeerAuthenticator.Rollout;
import coterie.cluster.transport.status.RejectionReason;
import coterie.ring.Epoch;
import coterie.ring.await.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PeerAuthenticatorTest {

    private static final String SECRET = "the first secret";
    private static final List<String> PROTOCOLS = List.of("TLSv1.3");

    private static PeerAuthenticator secretAuthenticator(Rollout rollout, String... secrets) {
        return new PeerAuthenticator(null, List.of(secrets), rollout);
    }

    private static PeerAuthenticator tlsAuthenticator(
            TestCertificateAuthority signer,
            TestCertificateAuthority trusted,
            String name,
            Rollout rollout,
            String... secrets)
            throws Exception {
        PeerAuthenticator.Tls tls =
                PeerAuthenticator.Tls.of(
                        signer.issueCertificate(name).toKeyManagerFactory(),
                        trusted.root().toTrustManagerFactory(),
                        PROTOCOLS);
        return new PeerAuthenticator(() -> tls, List.of(secrets), rollout);
    }

    private static void assertConnects(PeerAuthenticator first, PeerAuthenticator second)
            throws Exception {
        try (TransportFixture fixture = new TransportFixture()) {
            RecordingPeerListener listener = new RecordingPeerListener();
            PeerTransport n1 =
                    fixture.start(withAuthenticator(fixture.settings(N1), first), listener);
            PeerTransport n2 =
                    fixture.start(
                            withAuthenticator(fixture.settings(N2), second),
                            new RecordingPeerListener());
            Await.until(
                    "both nodes are connected",
                    () -> n1.peers().getFirst().connected() && n2.peers().getFirst().connected());
            ShardLoop loop = n2.shards().getFirst();
            loop.mailbox()
                    .post(() -> loop.environment().send(N1, new PeerReply.Stored(7, Epoch.FIRST)));
            assertThat(listener.nextMessage().message().id()).isEqualTo(7);
        }
    }

    /**
     * Asserts that the first node neither accepts a connection from the second, nor establishes one
     * to it.
     */
    private static void assertRejects(PeerAuthenticator first, PeerAuthenticator second)
            throws Exception {
        try (TransportFixture fixture = new TransportFixture()) {
            PeerTransport n1 =
                    fixture.start(
                            withAuthenticator(fixture.settings(N1), first),
                            new RecordingPeerListener());
            fixture.start(
                    withAuthenticator(fixture.settings(N2), second), new RecordingPeerListener());
            Await.until(
                    "the peer is rejected",
                    () ->
                            n1.peers().getFirst().rejection() == RejectionReason.UNTRUSTED
                                    && n1.statistics()
                                                    .rejectedHandshakes()
                                                    .getOrDefault(RejectionReason.UNTRUSTED, 0L)
                                            > 0);
            assertThat(n1.statistics().incomingConnections()).isZero();
            assertThat(n1.statistics().outgoingConnections()).isZero();
        }
    }

    @Test
    void secretRejectsPeerWithDifferentOrNoSecret() throws Exception {
        assertRejects(
                secretAuthenticator(REQUIRE, SECRET), secretAuthenticator(REQUIRE, "another"));
        assertRejects(secretAuthenticator(REQUIRE, SECRET), PeerAuthenticator.NONE);
    }

    @Test
    void tlsRejectsOtherCaWrongNameAndPlainText() throws Exception {
        TestCertificateAuthority clusterCa = TestCertificateAuthority.named("ours");
        PeerAuthenticator authenticator =
                tlsAuthenticator(clusterCa, clusterCa, "n1", REQUIRE, SECRET);
        assertRejects(
                authenticator,
                tlsAuthenticator(
                        TestCertificateAuthority.named("theirs"), clusterCa, "n2", REQUIRE));
        assertRejects(authenticator, tlsAuthenticator(clusterCa, clusterCa, "n3", REQUIRE));
        assertRejects(authenticator, secretAuthenticator(REQUIRE, SECRET));
        assertRejects(authenticator, PeerAuthenticator.NONE);
    }

    @Test
    void certificateIsValidForNodeIdsThatMatchItsFirstDnsLabel() throws Exception {
        TestCertificateAuthority clusterCa = TestCertificateAuthority.named("ours");
        PeerAuthenticator authenticator =
                tlsAuthenticator(clusterCa, clusterCa, "N1.db.example", REQUIRE);
        assertConnects(
                authenticator, tlsAuthenticator(clusterCa, clusterCa, "*.db.example", REQUIRE));
        assertConnects(
                authenticator, tlsAuthenticator(clusterCa, clusterCa, "n*.db.example", REQUIRE));
        for (String other :
                List.of("n20.db.example", "db.n2.example", "m*.db.example", "n2*2.example")) {
            assertRejects(authenticator, tlsAuthenticator(clusterCa, clusterCa, other, REQUIRE));
        }
    }

    @Test
    @Tag("ci")
    void nodesAtAdjacentRolloutStepsCanAlwaysConnect() throws Exception {
        TestCertificateAuthority clusterCa = TestCertificateAuthority.named("ours");
        List<PeerAuthenticator> n1Steps = rolloutSteps(clusterCa, "n1");
        List<PeerAuthenticator> n2Steps = rolloutSteps(clusterCa, "n2");
        for (int step = 1; step < n2Steps.size(); step++) {
            assertConnects(n1Steps.get(step - 1), n2Steps.get(step));
        }
    }

    private static List<PeerAuthenticator> rolloutSteps(
            TestCertificateAuthority clusterCa, String name) throws Exception {
        return List.of(
                PeerAuthenticator.NONE,
                secretAuthenticator(ACCEPT, SECRET),
                secretAuthenticator(PREFER, SECRET),
                secretAuthenticator(REQUIRE, SECRET),
                secretAuthenticator(REQUIRE, SECRET, "next"),
                secretAuthenticator(REQUIRE, "next", SECRET),
                secretAuthenticator(REQUIRE, "next"),
                tlsAuthenticator(clusterCa, clusterCa, name, ACCEPT, "next"),
                tlsAuthenticator(clusterCa, clusterCa, name, PREFER, "next"),
                tlsAuthenticator(clusterCa, clusterCa, name, REQUIRE));
    }

    @Test
    void capturedHandshakeContainsNoSecretAndCannotBeReplayed() {
        EmbeddedChannel caller = new EmbeddedChannel(SharedSecretHandshake.forCaller(SECRET));
        EmbeddedChannel listener =
                new EmbeddedChannel(SharedSecretHandshake.forListener(List.of(SECRET)));
        ByteBuf capturedTraffic = Unpooled.buffer();
        caller.writeOutbound(Unpooled.copiedBuffer("hello", UTF_8));
        for (ByteBuf sent = caller.readOutbound(); sent != null; sent = caller.readOutbound()) {
            capturedTraffic.writeBytes(sent.duplicate());
            listener.writeInbound(sent);
            if (listener.readOutbound() instanceof ByteBuf response) {
                caller.writeInbound(response);
            }
        }
        EmbeddedChannel replayTarget =
                new EmbeddedChannel(SharedSecretHandshake.forListener(List.of(SECRET)));

        assertThat(listener.<ByteBuf>readInbound().toString(UTF_8)).isEqualTo("hello");
        assertThat(capturedTraffic.toString(ISO_8859_1)).doesNotContain(SECRET);
        assertThatThrownBy(() -> replayTarget.writeInbound(capturedTraffic))
                .hasMessageContaining("same cluster secret");
        assertThat(replayTarget.inboundMessages()).isEmpty();
    }

    private static PeerSettings withAuthenticator(
            PeerSettings base, PeerAuthenticator authenticator) {
        return new PeerSettings(
                base.clusterId(),
                base.self(),
                base.bind(),
                base.advertised(),
                base.httpAdvertised(),
                base.peers(),
                base.initialMembers(),
                base.runId(),
                base.limits(),
                authenticator,
                base.holdsUpgrade(),
                base.isNew());
    }
}
