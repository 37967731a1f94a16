package coterie.http.edge;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Fuzz;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What counts as held of TLS and HTTP/2 does not depend on how the bytes are cut into reads. */
@Tag("fuzzing")
class FramesFuzzTest {

    private static long held(
            Function<LongConsumer, PartialFrameCounter> kind, byte[] bytes, int piece) {
        AtomicLong held = new AtomicLong();
        EmbeddedChannel channel = new EmbeddedChannel(kind.apply(held::addAndGet));
        for (int at = 0; at < bytes.length; at += piece) {
            channel.writeInbound(
                    Unpooled.wrappedBuffer(bytes, at, Math.min(piece, bytes.length - at)));
        }
        channel.finishAndReleaseAll();
        return held.get();
    }

    private static void fuzz(
            Function<LongConsumer, PartialFrameCounter> kind, String hex, int unfinished) {
        byte[] sound = HexFormat.of().parseHex(hex.replace(" ", ""));
        assertThat(held(kind, sound, 1)).isEqualTo(unfinished);
        Fuzz.bytes(
                _ -> sound,
                bytes ->
                        assertThat(held(kind, bytes, 7))
                                .isBetween(0L, (long) bytes.length)
                                .isEqualTo(held(kind, bytes, Integer.MAX_VALUE)));
    }

    @Test
    void ofTlsTheLastRecordIsHeld() {
        fuzz(
                held ->
                        new PartialFrameCounter.OfTls(
                                held, ImmediateEventExecutor.INSTANCE.newSucceededFuture(true)),
                "1703030002 aabb 1703030000 1703030100 aabbcc",
                8);
    }

    @Test
    void ofHttp2AHeadIsHeldUntilItsLastFrameEnds() {
        fuzz(
                held -> new PartialFrameCounter.OfHttp2(held, () -> true),
                "00".repeat(24)
                        + "000001 01 04 00000001 82"
                        + "000002 01 00 00000003 8284"
                        + "000002 09 04 00000003 87",
                21);
    }
}
