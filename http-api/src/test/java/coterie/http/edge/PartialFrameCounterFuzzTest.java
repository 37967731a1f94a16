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

/**
 * The count of buffered TLS and HTTP/2 bytes does not depend on how the input is split into reads.
 */
@Tag("fuzzing")
class PartialFrameCounterFuzzTest {

    private static long bufferedBytes(
            Function<LongConsumer, PartialFrameCounter> counterFactory,
            byte[] bytes,
            int readSize) {
        AtomicLong total = new AtomicLong();
        EmbeddedChannel channel = new EmbeddedChannel(counterFactory.apply(total::addAndGet));
        for (int offset = 0; offset < bytes.length; offset += readSize) {
            channel.writeInbound(
                    Unpooled.wrappedBuffer(
                            bytes, offset, Math.min(readSize, bytes.length - offset)));
        }
        channel.finishAndReleaseAll();
        return total.get();
    }

    private static void fuzz(
            Function<LongConsumer, PartialFrameCounter> counterFactory,
            String hex,
            int expectedBuffered) {
        byte[] validInput = HexFormat.of().parseHex(hex.replace(" ", ""));
        assertThat(bufferedBytes(counterFactory, validInput, 1)).isEqualTo(expectedBuffered);
        Fuzz.bytes(
                _ -> validInput,
                bytes ->
                        assertThat(bufferedBytes(counterFactory, bytes, 7))
                                .isBetween(0L, (long) bytes.length)
                                .isEqualTo(
                                        bufferedBytes(counterFactory, bytes, Integer.MAX_VALUE)));
    }

    @Test
    void incompleteTlsRecordCountsAsBuffered() {
        fuzz(
                onBufferedDelta ->
                        new PartialFrameCounter.TlsRecordCounter(
                                onBufferedDelta,
                                ImmediateEventExecutor.INSTANCE.newSucceededFuture(true)),
                "1703030002 aabb 1703030000 1703030100 aabbcc",
                8);
    }

    @Test
    void http2HeadersCountAsBufferedUntilTheirLastFrameEnds() {
        fuzz(
                onBufferedDelta ->
                        new PartialFrameCounter.Http2FrameCounter(onBufferedDelta, () -> true),
                "00".repeat(24)
                        + "000001 01 04 00000001 82"
                        + "000002 01 00 00000003 8284"
                        + "000002 09 04 00000003 87",
                21);
    }
}
