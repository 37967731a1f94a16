package coterie.replication.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.metadata.HostPort;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.property.Fuzz;
import coterie.ring.property.Gen;
import coterie.storage.binary.MalformedException;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.vertx.core.buffer.Buffer;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What anybody may send to the peer port. */
@Tag("fuzzing")
class HandshakeFuzzTest {

    private static Handshake of(NodeId self) {
        HostPort at = new HostPort("h", 1);
        PeerSettings settings =
                new PeerSettings(
                        Fixture.CLUSTER,
                        self,
                        at,
                        at,
                        at,
                        Map.of(Fixture.N1, at, Fixture.N2, at),
                        Fixture.LIMITS);
        return new Handshake(
                settings,
                new Peers(settings, new TransportCounters()),
                1,
                () -> List.of(7L),
                () -> Epoch.FIRST);
    }

    @Test
    void firstFramesAreJudgedOrRejected() {
        Handshake judge = of(Fixture.N1);
        List<Buffer> sound =
                List.of(
                        of(Fixture.N2).hello(0),
                        NonMemberFrame.ask(new byte[9]),
                        HandshakeFrame.rejection(RejectionReason.OTHER, "no"));
        Fuzz.bytes(
                Gen.oneOf(sound).map(Buffer::getBytes),
                frames ->
                        new FrameReader()
                                .read(
                                        Buffer.buffer(frames),
                                        (bytes, at, length) ->
                                                judge.judge(bytes, at, length)
                                                        instanceof Handshake.Accepted),
                MalformedException.class);
    }

    @Test
    void nothingPassesTheProofOfTheSecretByChance() {
        Fuzz.texts(
                List.of("S".repeat(65)),
                text -> {
                    EmbeddedChannel listener =
                            new EmbeddedChannel(SharedSecretHandshake.listening(List.of("secret")));
                    try {
                        listener.writeInbound(Unpooled.copiedBuffer(text, ISO_8859_1));
                    } finally {
                        assertThat(listener.inboundMessages()).isEmpty();
                        listener.finishAndReleaseAll();
                    }
                },
                GeneralSecurityException.class);
    }
}
