package coterie.cluster.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.status.RejectionReason;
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

/** Fuzzes the input that an unauthenticated caller can send to the peer port. */
@Tag("fuzzing")
class HandshakeFuzzTest {

    private static Handshake handshakeOf(NodeId self) {
        HostPort address = new HostPort("h", 1);
        PeerSettings settings =
                new PeerSettings(
                        TransportFixture.CLUSTER,
                        self,
                        address,
                        address,
                        address,
                        Map.of(TransportFixture.N1, address, TransportFixture.N2, address),
                        TransportFixture.LIMITS);
        return new Handshake(
                settings, new Peers(settings, new TransportCounters()), 1, () -> Epoch.FIRST);
    }

    @Test
    void fuzzedFirstFrameIsDecodedOrRejected() {
        Handshake handshake = handshakeOf(TransportFixture.N1);
        List<Buffer> validFrames =
                List.of(
                        handshakeOf(TransportFixture.N2).hello(0),
                        NonMemberFrame.encodeRequest(new byte[9]),
                        HandshakeFrame.rejection(RejectionReason.OTHER, "no"));
        Fuzz.bytes(
                Gen.oneOf(validFrames).map(Buffer::getBytes),
                frames ->
                        new FrameReader()
                                .read(
                                        Buffer.buffer(frames),
                                        (bytes, offset, length) ->
                                                handshake.readHello(bytes, offset, length)
                                                        instanceof Handshake.Accepted),
                MalformedException.class);
    }

    @Test
    void fuzzedInputNeverPassesSharedSecretAuthentication() {
        Fuzz.texts(
                List.of("S".repeat(65)),
                text -> {
                    EmbeddedChannel listener =
                            new EmbeddedChannel(
                                    SharedSecretHandshake.forListener(List.of("secret")));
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
