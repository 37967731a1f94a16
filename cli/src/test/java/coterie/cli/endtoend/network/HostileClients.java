package coterie.cli.endtoend.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Payloads and behaviors for simulating idle and hostile clients. */
final class HostileClients {

    private static final int FRAME_BYTES = 0x4000;

    private HostileClients() {}

    /** What a client does once it is connected. */
    interface Behavior {
        void onConnect(Socket socket) throws IOException;
    }

    static Behavior sends(String text) {
        return sends(text.getBytes(UTF_8));
    }

    static Behavior sends(byte[] bytes) {
        return socket -> socket.getOutputStream().write(bytes);
    }

    static byte[] clientHello(SSLContext tls) throws IOException {
        SSLEngine engine = tls.createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer out = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), out);
        return Arrays.copyOf(out.array(), out.position());
    }

    static Behavior sendsOverTls(SSLContext tls, String protocol, byte[] bytes) {
        return socket -> {
            SSLSocket secure =
                    (SSLSocket)
                            tls.getSocketFactory()
                                    .createSocket(socket, "127.0.0.1", socket.getPort(), false);
            SSLParameters parameters = secure.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {protocol});
            secure.setSSLParameters(parameters);
            secure.getOutputStream().write(bytes);
        };
    }

    /** All but the last byte of the first record of a TLS handshake. */
    static byte[] incompleteTlsRecord() {
        return Arrays.copyOf(new byte[] {22, 3, 3, 0x40, 0}, 5 + FRAME_BYTES - 1);
    }

    /** The HTTP/2 preface, empty settings, and two header frames without END_HEADERS. */
    static byte[] incompleteHttp2Headers() {
        byte[] preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8);
        return ByteBuffer.allocate(preface.length + 3 * 9 + 2 * FRAME_BYTES)
                .put(preface)
                .put(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0})
                .put(new byte[] {0, 0x40, 0, 1, 0, 0, 0, 0, 1})
                .put(new byte[FRAME_BYTES])
                .put(new byte[] {0, 0x40, 0, 9, 0, 0, 0, 0, 1})
                .array();
    }
}
