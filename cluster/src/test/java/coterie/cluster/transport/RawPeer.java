package coterie.cluster.transport;

import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.metadata.HostPort;
import coterie.ring.Epoch;
import coterie.ring.await.Await;
import coterie.storage.binary.Output;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;

/** A blocking socket with which tests send valid or invalid frames of the peer protocol. */
final class RawPeer implements AutoCloseable {

    private static final MessageCodec CODEC = new MessageCodec();

    private final Socket socket;
    private final DataInputStream in;

    RawPeer(HostPort address) throws IOException {
        this(new Socket(address.host(), address.port()));
    }

    RawPeer(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(Await.LIMIT_MILLIS);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    static RawPeer withSmallReceiveBuffer(HostPort address) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(FrameReader.HANDSHAKE_LIMIT_BYTES);
        socket.connect(new InetSocketAddress(address.host(), address.port()));
        return new RawPeer(socket);
    }

    /** The handshake of a node with these settings. */
    static Handshake handshake(PeerSettings settings) {
        return new Handshake(
                settings, new Peers(settings, new TransportCounters()), 1, () -> Epoch.FIRST);
    }

    /** Sends the hello of a node with these settings, and reads the response. */
    Handshake.Result sendHello(PeerSettings settings, PeerSettings expected) throws Exception {
        Handshake handshake = handshake(settings);
        write(handshake.hello(0).getBytes());
        byte[] response = readFrame();
        return handshake.readWelcome(expected.self(), response, 0, response.length);
    }

    /** Reads the other side's hello, and sends the welcome of a node with these settings. */
    void acceptHello(PeerSettings settings) throws Exception {
        Handshake handshake = handshake(settings);
        byte[] hello = readFrame();
        var accepted = (Handshake.Accepted) handshake.readHello(hello, 0, hello.length);
        write(handshake.welcome(accepted, 0).getBytes());
    }

    void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /** Writes the bytes with a length prefix. */
    void writeFrame(byte[] bytes) throws IOException {
        byte[] frame = new byte[FrameReader.HEADER_BYTES + bytes.length];
        ByteBuffer.wrap(frame).putInt(bytes.length);
        System.arraycopy(bytes, 0, frame, FrameReader.HEADER_BYTES, bytes.length);
        write(frame);
    }

    static byte[] bytesOf(Message message) {
        Output out = new Output();
        CODEC.encode(message, out);
        return out.toBytes();
    }

    byte[] readFrame() throws IOException {
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        return frame;
    }

    /** Reads until the other side closes the connection. */
    byte[] readAll() throws IOException {
        return in.readAllBytes();
    }

    /**
     * Discards input until the other side closes the connection. Throws if the read times out
     * first.
     */
    boolean isClosedByPeer() throws IOException {
        try {
            while (true) {
                in.readByte();
            }
        } catch (EOFException | SocketException closed) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
