package coterie.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import coterie.storage.memory.Quota;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class FrameReaderTest {

    private static final int HUGE_FRAME_BYTES = 700 << 20;

    private record ChunkedFrames(List<byte[]> frames, List<Integer> chunkSizes) {}

    private static Buffer header(int length) {
        return Buffer.buffer().appendInt(length);
    }

    @Test
    void readsEveryFrameRegardlessOfChunkBoundaries() {
        Gen<ChunkedFrames> streams =
                Gen.lists(Gen.bytes(1, 3_000), 0, 12)
                        .flatMap(frames ->
                                Gen.lists(Gen.ints(1, 4_000), 1, 9)
                                        .map(chunkSizes -> new ChunkedFrames(frames, chunkSizes)));
        Property.forAll(
                500,
                streams,
                stream -> {
                    Buffer encoded = Buffer.buffer();
                    stream.frames()
                            .forEach(frame -> encoded.appendInt(frame.length).appendBytes(frame));
                    FrameReader reader = new FrameReader();
                    List<byte[]> decoded = new ArrayList<>();
                    int position = 0;
                    for (int i = 0; position < encoded.length(); i++) {
                        int end =
                                Math.min(
                                        encoded.length(),
                                        position
                                                + stream.chunkSizes()
                                                        .get(i % stream.chunkSizes().size()));
                        reader.read(
                                encoded.getBuffer(position, end),
                                (bytes, offset, length) ->
                                        decoded.add(
                                                Arrays.copyOfRange(
                                                        bytes, offset, offset + length)));
                        position = end;
                    }
                    assertThat(decoded).hasSameSizeAs(stream.frames());
                    for (int i = 0; i < decoded.size(); i++) {
                        assertThat(decoded.get(i)).isEqualTo(stream.frames().get(i));
                    }
                });
    }

    @Test
    void lengthPrefixAloneAllocatesNoMemory() throws Exception {
        FrameReader reader = new FrameReader();
        reader.setLimit(HUGE_FRAME_BYTES);
        reader.read(header(HUGE_FRAME_BYTES).appendBytes(new byte[100]), (_, _, _) -> false);
        assertThat(reader.bufferCapacity()).isEqualTo(FrameReader.HANDSHAKE_LIMIT_BYTES);
    }

    @Test
    void largeFrameIsDiscardedWithoutMemoryAndLaterFramesAreRead() throws Exception {
        int length = FrameReader.MIN_RESERVED_BYTES;
        Quota memory = new Quota("message bytes", 4L * length);
        FrameReader reader = new FrameReader();
        reader.setLimit(HUGE_FRAME_BYTES);
        reader.countAgainst(memory);
        List<String> events = new ArrayList<>();
        FrameReader.FrameHandler handler =
                new FrameReader.FrameHandler() {
                    @Override
                    public boolean onFrame(byte[] bytes, int offset, int frameLength) {
                        return events.add(frameLength + " bytes");
                    }

                    @Override
                    public void onDiscarded(byte[] bytes, int offset, int received) {
                        events.add("discarded");
                    }
                };
        Buffer stream =
                header(length).appendBytes(new byte[length]).appendInt(3).appendBytes(new byte[3]);

        for (long heldByOthers : List.of(memory.limit(), 0L)) {
            memory.forceAcquire(heldByOthers);
            for (int i = 0; i < stream.length(); i += 1_000) {
                reader.read(stream.getBuffer(i, Math.min(stream.length(), i + 1_000)), handler);
            }
            memory.release(heldByOthers);
            assertThat(memory.used()).isZero();
        }

        assertThat(events).containsExactly("discarded", "3 bytes", length + " bytes", "3 bytes");
    }

    @Test
    void shrinksBufferAfterALongFrame() throws Exception {
        FrameReader reader = new FrameReader();
        reader.setLimit(HUGE_FRAME_BYTES);
        List<Integer> lengths = new ArrayList<>();
        reader.read(
                header(1 << 20).appendBytes(new byte[1 << 20]),
                (_, _, length) -> lengths.add(length));
        assertThat(lengths).containsExactly(1 << 20);
        assertThat(reader.bufferCapacity()).isEqualTo(FrameReader.HANDSHAKE_LIMIT_BYTES);
    }

    @Test
    void acceptsFrameAtTheLimitAndRejectsInvalidLengths() throws Exception {
        int limit = FrameReader.HANDSHAKE_LIMIT_BYTES;
        List<Integer> lengths = new ArrayList<>();
        new FrameReader()
                .read(
                        header(limit).appendBytes(new byte[limit]),
                        (_, _, length) -> lengths.add(length));
        assertThat(lengths).containsExactly(limit);
        for (int invalidLength : new int[] {limit + 1, 0, -1, Integer.MIN_VALUE}) {
            assertThatThrownBy(
                            () -> new FrameReader().read(header(invalidLength), (_, _, _) -> true))
                    .isInstanceOf(MalformedException.class)
                    .hasMessageContaining("1 to 4096 are allowed");
        }
    }

    @Test
    void stopsReadingWhenTheHandlerReturnsFalse() throws Exception {
        List<Integer> payloadBytes = new ArrayList<>();
        Buffer twoFrames =
                header(1).appendByte((byte) 7).appendBuffer(header(1)).appendByte((byte) 8);
        new FrameReader()
                .read(
                        twoFrames,
                        (bytes, offset, _) -> {
                            payloadBytes.add((int) bytes[offset]);
                            return false;
                        });
        assertThat(payloadBytes).containsExactly(7);
    }
}
