package coterie.replication.transport;

import static coterie.replication.transport.Fixture.N1;
import static coterie.replication.transport.Fixture.N2;
import static coterie.replication.transport.PeerAuthenticator.Rollout.ACCEPT;
import static coterie.replication.transport.PeerAuthenticator.Rollout.PREFER;
import static coterie.replication.transport.PeerAuthenticator.Rollout.REQUIRE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.transport.PeerAuthenticator.Rollout;
import coterie.replication.transport.message.PeerReply;
import coterie.ring.Epoch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerAuthenticatorTest {

    private static final String SECRET = "the first secret";
    private static final List<String> PROTOCOLS = List.of("TLSv1.3");

    private static PeerAuthenticator secrets(Rollout rollout, String... secrets) {
        return new PeerAuthenticator(null, List.of(secrets), rollout);
    }

    private static PeerAuthenticator tls(
            Authority signer, Authority trusted, String name, Rollout rollout, String... secrets)
            throws Exception {
        PeerAuthenticator.Tls tls =
                PeerAuthenticator.Tls.of(
                        signer.sign(name).toKeyManagerFactory(),
                        trusted.own().toTrustManagerFactory(),
                        PROTOCOLS);
        return new PeerAuthenticator(() -> tls, List.of(secrets), rollout);
    }

    private static void assertMeet(PeerAuthenticator first, PeerAuthenticator second)
            throws Exception {
        try (Fixture fixture = new Fixture()) {
            Recorder one = new Recorder();
            PeerTransport n1 = fixture.start(fixture.settings(N1).with(first), one);
            PeerTransport n2 = fixture.start(fixture.settings(N2).with(second), new Recorder());
            Fixture.until(
                    () -> n1.peers().getFirst().connected() && n2.peers().getFirst().connected());
            ShardLoop loop = n2.shards().getFirst();
            loop.mailbox()
                    .post(() -> loop.environment().send(N1, new PeerReply.Stored(7, Epoch.FIRST)));
            assertThat(one.next().message().id()).isEqualTo(7);
        }
    }

    /** The first neither lets the second in nor speaks to it. */
    private static void assertRejects(PeerAuthenticator first, PeerAuthenticator second)
            throws Exception {
        try (Fixture fixture = new Fixture()) {
            PeerTransport n1 = fixture.start(fixture.settings(N1).with(first), new Recorder());
            fixture.start(fixture.settings(N2).with(second), new Recorder());
            Fixture.until(() ->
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
    void aSecretKeepsOutWhoHasAnotherOrNone() throws Exception {
        assertRejects(secrets(REQUIRE, SECRET), secrets(REQUIRE, "another"));
        assertRejects(secrets(REQUIRE, SECRET), PeerAuthenticator.NONE);
    }

    @Test
    void tlsKeepsOutAnotherAuthorityAnotherNameAndPlainText() throws Exception {
        Authority ours = Authority.named("ours");
        PeerAuthenticator guard = tls(ours, ours, "n1", REQUIRE, SECRET);
        assertRejects(guard, tls(Authority.named("theirs"), ours, "n2", REQUIRE));
        assertRejects(guard, tls(ours, ours, "n3", REQUIRE));
        assertRejects(guard, secrets(REQUIRE, SECRET));
        assertRejects(guard, PeerAuthenticator.NONE);
    }

    @Test
    void aDnsNameOrAWildcardVouchesForTheIdsThatItsFirstLabelMatches() throws Exception {
        Authority ours = Authority.named("ours");
        PeerAuthenticator guard = tls(ours, ours, "N1.db.example", REQUIRE);
        assertMeet(guard, tls(ours, ours, "*.db.example", REQUIRE));
        assertMeet(guard, tls(ours, ours, "n*.db.example", REQUIRE));
        for (String other :
                List.of("n20.db.example", "db.n2.example", "m*.db.example", "n2*2.example")) {
            assertRejects(guard, tls(ours, ours, other, REQUIRE));
        }
    }

    @Test
    void nodesOneStepApartMeetAllTheWayFromNothingThroughTwoSecretsToTls() throws Exception {
        Authority ours = Authority.named("ours");
        List<PeerAuthenticator> behind = steps(ours, "n1");
        List<PeerAuthenticator> ahead = steps(ours, "n2");
        for (int step = 1; step < ahead.size(); step++) {
            assertMeet(behind.get(step - 1), ahead.get(step));
        }
    }

    private static List<PeerAuthenticator> steps(Authority ours, String name) throws Exception {
        return List.of(
                PeerAuthenticator.NONE,
                secrets(ACCEPT, SECRET),
                secrets(PREFER, SECRET),
                secrets(REQUIRE, SECRET),
                secrets(REQUIRE, SECRET, "next"),
                secrets(REQUIRE, "next", SECRET),
                secrets(REQUIRE, "next"),
                tls(ours, ours, name, ACCEPT, "next"),
                tls(ours, ours, name, PREFER, "next"),
                tls(ours, ours, name, REQUIRE));
    }

    @Test
    void whatACallerSentHoldsNoSecretAndOpensNothingASecondTime() {
        EmbeddedChannel caller = new EmbeddedChannel(SharedSecretHandshake.calling(SECRET));
        EmbeddedChannel listener =
                new EmbeddedChannel(SharedSecretHandshake.listening(List.of(SECRET)));
        ByteBuf heard = Unpooled.buffer();
        caller.writeOutbound(Unpooled.copiedBuffer("hello", UTF_8));
        for (ByteBuf sent = caller.readOutbound(); sent != null; sent = caller.readOutbound()) {
            heard.writeBytes(sent.duplicate());
            listener.writeInbound(sent);
            if (listener.readOutbound() instanceof ByteBuf answer) {
                caller.writeInbound(answer);
            }
        }
        EmbeddedChannel again =
                new EmbeddedChannel(SharedSecretHandshake.listening(List.of(SECRET)));

        assertThat(listener.<ByteBuf>readInbound().toString(UTF_8)).isEqualTo("hello");
        assertThat(heard.toString(ISO_8859_1)).doesNotContain(SECRET);
        assertThatThrownBy(() -> again.writeInbound(heard))
                .hasMessageContaining("same cluster secret");
        assertThat(again.inboundMessages()).isEmpty();
    }
}
