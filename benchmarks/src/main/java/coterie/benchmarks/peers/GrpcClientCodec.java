package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.PayloadGenerator;
import coterie.benchmarks.load.ServerResponse;
import coterie.storage.binary.Output;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A client codec for etcd's Put and Range over HTTP/2 (RFC 9113). Values must fit in one frame of
 * 16 KiB.
 */
final class GrpcClientCodec extends FramedClientCodec {
    private static final int HEADER_BYTES = 9;
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GO_AWAY = 7;
    private static final int WINDOW_UPDATE = 8;
    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    /** More than a connection receives in a run, so one flow-control window update is enough. */
    private static final int WINDOW_BYTES = 2_000_000_000;

    /** The protobuf tags of the length-delimited fields 1 (key) and 2 (value). */
    private static final byte KEY_TAG = 0x0a;

    private static final byte VALUE_TAG = 0x12;

    private static final Http2Headers PUT = headers("Put");
    private static final Http2Headers RANGE = headers("Range");

    private final PayloadGenerator values;
    private final byte[] valuePrefix;
    private final Http2HeadersEncoder hpack = new DefaultHttp2HeadersEncoder();
    private final ByteBuf encoded = Unpooled.buffer();

    /** The connection preface and control frames that are sent with the next request. */
    private final ByteBuffer pendingFrames = ByteBuffer.allocate(1_024);

    private int streamId = -1;
    private int responseBytes;
    private boolean isWrite;

    GrpcClientCodec(PayloadGenerator values) {
        this.values = values;
        Output prefix = new Output();
        prefix.u8(VALUE_TAG);
        prefix.varint(values.length());
        valuePrefix = prefix.toBytes();
        pendingFrames.put("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        putFrameHeader(pendingFrames, 0, SETTINGS, 0, 0);
        putFrameHeader(pendingFrames, Integer.BYTES, WINDOW_UPDATE, 0, 0).putInt(WINDOW_BYTES);
    }

    private static Http2Headers headers(String call) {
        return new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .authority("etcd")
                .path("/etcdserverpb.KV/" + call)
                .set("content-type", "application/grpc")
                .set("te", "trailers");
    }

    private static ByteBuffer putFrameHeader(
            ByteBuffer out, int length, int type, int flags, int streamId) {
        return out.putInt((length << 8) | type).put((byte) flags).putInt(streamId);
    }

    @Override
    public void encode(ClientOperation operation, ByteBuffer request) {
        isWrite = operation.kind() == ClientOperation.Kind.WRITE;
        responseBytes = 0;
        streamId += 2;
        request.put(pendingFrames.flip());
        pendingFrames.clear();
        try {
            hpack.encodeHeaders(streamId, isWrite ? PUT : RANGE, encoded.clear());
        } catch (Http2Exception e) {
            throw new IllegalStateException(e);
        }
        putFrameHeader(request, encoded.readableBytes(), HEADERS, END_HEADERS, streamId)
                .put(encoded.nioBuffer());
        int messageBytes =
                2
                        + PayloadGenerator.KEY_BYTES
                        + (isWrite ? valuePrefix.length + values.length() : 0);
        putFrameHeader(request, 1 + Integer.BYTES + messageBytes, DATA, END_STREAM, streamId)
                .put((byte) 0)
                .putInt(messageBytes);
        PayloadGenerator.putKey(
                operation.key(), request.put(KEY_TAG).put((byte) PayloadGenerator.KEY_BYTES));
        if (isWrite) {
            values.putNext(request.put(valuePrefix));
        }
    }

    @Override
    int frameBytes(ByteBuffer bytes) {
        return HEADER_BYTES + (bytes.limit() < HEADER_BYTES ? 0 : bytes.getInt(0) >>> 8);
    }

    @Override
    @Nullable ServerResponse decodeFrame(ByteBuffer frame) throws IOException {
        int type = frame.get(3);
        int flags = frame.get(4);
        ByteBuffer payload = frame.position(HEADER_BYTES);
        if (type == DATA) {
            responseBytes += payload.remaining();
        } else if (type == SETTINGS && flags != ACK) {
            putFrameHeader(pendingFrames, 0, SETTINGS, ACK, 0);
        } else if (type == PING && flags != ACK) {
            putFrameHeader(pendingFrames, payload.remaining(), PING, ACK, 0).put(payload);
        } else if (type == RESET || type == GO_AWAY) {
            throw new IOException("etcd reset the stream or closed the connection");
        } else if (type == HEADERS && (flags & END_STREAM) != 0) {
            // A call that fails has trailers and no message.
            return responseBytes == 0
                    ? failureResponse("refused")
                    : isWrite ? WRITTEN : readResponse(responseBytes, values);
        }
        return null;
    }
}
