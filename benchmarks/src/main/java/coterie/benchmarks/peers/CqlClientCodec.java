package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.PayloadGenerator;
import coterie.benchmarks.load.ServerResponse;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;

/**
 * A client codec for version 4 of Cassandra's native protocol, which executes two prepared
 * statements at QUORUM.
 */
final class CqlClientCodec extends FramedClientCodec {
    private static final int HEADER_BYTES = 9;
    private static final int OPCODE_OFFSET = 4;
    private static final int LENGTH_OFFSET = 5;
    private static final int VERSION = 4;
    private static final byte ERROR = 0;
    private static final byte STARTUP = 1;
    private static final byte QUERY = 7;
    private static final byte PREPARE = 9;
    private static final byte EXECUTE = 10;
    private static final short QUORUM = 4;
    private static final byte VALUES_WITHOUT_METADATA = 3;
    private static final int TIMEOUT_MILLIS = 60_000;

    private final PayloadGenerator values;
    private final Statements statements;
    private boolean isWrite;

    /** The length-prefixed ids of the prepared statements, which are the same on all nodes. */
    record Statements(ByteBuffer read, ByteBuffer write) {}

    CqlClientCodec(PayloadGenerator values, Statements statements) {
        this.values = values;
        this.statements = statements;
    }

    static void createSchema(Endpoint node, int replicas) throws IOException {
        try (SocketChannel channel = SocketChannel.open(node.address())) {
            handshake(channel);
            for (String definition :
                    List.of(
                            "KEYSPACE b WITH replication = "
                                    + "{'class':'SimpleStrategy','replication_factor':"
                                    + replicas
                                    + "}",
                            "TABLE b.t (k blob PRIMARY KEY, v blob)")) {
                call(
                        channel,
                        statementFrame(QUERY, "CREATE " + definition)
                                .putShort(QUORUM)
                                .put((byte) 0));
            }
        }
    }

    /** Prepares the statements at a node. */
    static Statements prepare(Endpoint node) throws IOException {
        try (SocketChannel channel = SocketChannel.open(node.address())) {
            handshake(channel);
            return new Statements(
                    prepare(channel, "SELECT v FROM b.t WHERE k = ?"),
                    prepare(channel, "INSERT INTO b.t (k, v) VALUES (?, ?)"));
        }
    }

    private static ByteBuffer prepare(SocketChannel channel, String statement) throws IOException {
        ByteBuffer result = call(channel, statementFrame(PREPARE, statement));
        return result.slice(Integer.BYTES, Short.BYTES + result.getShort(Integer.BYTES));
    }

    private static void handshake(SocketChannel channel) throws IOException {
        ByteBuffer request = beginFrame(ByteBuffer.allocate(64), STARTUP).putShort((short) 1);
        for (String word : List.of("CQL_VERSION", "3.0.0")) {
            request.putShort((short) word.length()).put(word.getBytes(US_ASCII));
        }
        call(channel, request);
    }

    private static ByteBuffer statementFrame(byte opcode, String statement) {
        return beginFrame(ByteBuffer.allocate(64 + statement.length()), opcode)
                .putInt(statement.length())
                .put(statement.getBytes(US_ASCII));
    }

    private static ByteBuffer beginFrame(ByteBuffer request, byte opcode) {
        return request.putInt(VERSION << 24).put(opcode).putInt(0);
    }

    private static ByteBuffer endFrame(ByteBuffer request) {
        return request.putInt(LENGTH_OFFSET, request.position() - HEADER_BYTES);
    }

    private static ByteBuffer call(SocketChannel channel, ByteBuffer request) throws IOException {
        channel.write(endFrame(request).flip());
        channel.socket().setSoTimeout(TIMEOUT_MILLIS);
        DataInputStream in = new DataInputStream(channel.socket().getInputStream());
        in.skipNBytes(OPCODE_OFFSET);
        byte opcode = in.readByte();
        byte[] body = in.readNBytes(in.readInt());
        if (opcode == ERROR) {
            throw new IOException(
                    "Cassandra returned an error: "
                            + new String(body, UTF_8).replaceAll("\\p{Cntrl}", ""));
        }
        return ByteBuffer.wrap(body);
    }

    @Override
    public boolean connect(SocketChannel channel, InetSocketAddress address) throws IOException {
        channel.connect(address);
        handshake(channel);
        channel.configureBlocking(false);
        return true;
    }

    @Override
    public void encode(ClientOperation operation, ByteBuffer request) {
        isWrite = operation.kind() == ClientOperation.Kind.WRITE;
        beginFrame(request, EXECUTE)
                .put((isWrite ? statements.write() : statements.read()).duplicate())
                .putShort(QUORUM)
                .put(VALUES_WITHOUT_METADATA)
                .putShort((short) (isWrite ? 2 : 1));
        PayloadGenerator.putKey(operation.key(), request.putInt(PayloadGenerator.KEY_BYTES));
        if (isWrite) {
            values.putNext(request.putInt(values.length()));
        }
        endFrame(request);
    }

    @Override
    int frameBytes(ByteBuffer bytes) {
        return HEADER_BYTES + (bytes.limit() < HEADER_BYTES ? 0 : bytes.getInt(LENGTH_OFFSET));
    }

    @Override
    ServerResponse decodeFrame(ByteBuffer frame) {
        if (frame.get(OPCODE_OFFSET) == ERROR) {
            return failureResponse("error " + Integer.toHexString(frame.getInt(HEADER_BYTES)));
        }
        return isWrite ? WRITTEN : readResponse(frame.limit(), values);
    }
}
