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
    private static final int HEAD_BYTES = 9;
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

    /** More than a connection receives in a run, so the window is opened once. */
    private static final int WINDOW_BYTES = 2_000_000_000;

    /** The tags of protobuf's fields 1 and 2, each of bytes. */
    private static final byte KEY = 0x0a;

    private static final byte VALUE = 0x12;

    private static final Http2Headers PUT = headers("Put");
    private static final Http2Headers RANGE = headers("Range");

    private final PayloadGenerator values;
    private final byte[] valueHead;
    private final Http2HeadersEncoder hpack = new DefaultHttp2HeadersEncoder();
    private final ByteBuf encoded = Unpooled.buffer();

    /** What is owed to the server leaves with the next request. */
    private final ByteBuffer owed = ByteBuffer.allocate(1_024);

    private int stream = -1;
    private int answerBytes;
    private boolean isWrite;

    GrpcClientCodec(PayloadGenerator values) {
        this.values = values;
        Output head = new Output();
        head.u8(VALUE);
        head.varint(values.length());
        valueHead = head.toBytes();
        owed.put("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        frame(owed, 0, SETTINGS, 0, 0);
        frame(owed, Integer.BYTES, WINDOW_UPDATE, 0, 0).putInt(WINDOW_BYTES);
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

    private static ByteBuffer frame(ByteBuffer out, int length, int type, int flags, int stream) {
        return out.putInt((length << 8) | type).put((byte) flags).putInt(stream);
    }

    @Override
    public void encode(ClientOperation operation, ByteBuffer request) {
        isWrite = operation.kind() == ClientOperation.Kind.WRITE;
        answerBytes = 0;
        stream += 2;
        request.put(owed.flip());
        owed.clear();
        try {
            hpack.encodeHeaders(stream, isWrite ? PUT : RANGE, encoded.clear());
        } catch (Http2Exception e) {
            throw new IllegalStateException(e);
        }
        frame(request, encoded.readableBytes(), HEADERS, END_HEADERS, stream)
                .put(encoded.nioBuffer());
        int message =
                2 + PayloadGenerator.KEY_BYTES + (isWrite ? valueHead.length + values.length() : 0);
        frame(request, 1 + Integer.BYTES + message, DATA, END_STREAM, stream)
                .put((byte) 0)
                .putInt(message);
        PayloadGenerator.putKey(
                operation.key(), request.put(KEY).put((byte) PayloadGenerator.KEY_BYTES));
        if (isWrite) {
            values.putNext(request.put(valueHead));
        }
    }

    @Override
    int frameBytes(ByteBuffer bytes) {
        return HEAD_BYTES + (bytes.limit() < HEAD_BYTES ? 0 : bytes.getInt(0) >>> 8);
    }

    @Override
    @Nullable ServerResponse take(ByteBuffer frame) throws IOException {
        int type = frame.get(3);
        int flags = frame.get(4);
        ByteBuffer payload = frame.position(HEAD_BYTES);
        if (type == DATA) {
            answerBytes += payload.remaining();
        } else if (type == SETTINGS && flags != ACK) {
            frame(owed, 0, SETTINGS, ACK, 0);
        } else if (type == PING && flags != ACK) {
            frame(owed, payload.remaining(), PING, ACK, 0).put(payload);
        } else if (type == RESET || type == GO_AWAY) {
            throw new IOException("etcd has ended the stream");
        } else if (type == HEADERS && (flags & END_STREAM) != 0) {
            // A call that fails has trailers and no message.
            return answerBytes == 0
                    ? failed("refused")
                    : isWrite ? WRITTEN : read(answerBytes, values);
        }
        return null;
    }
}
