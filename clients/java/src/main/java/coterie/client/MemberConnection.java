package coterie.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.client.internal.ForeignResponseException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * An HTTP/1.1 connection to a discovered address. Another program may take that address at any
 * time, but not an open connection, so each connection must first show that it leads to the
 * cluster. The JDK's client cannot do that, because it opens connections unnoticed.
 *
 * <p>It carries one request at a time, and has no timeouts. Any thread may {@link #close} it.
 */
final class MemberConnection {

    /** Exceeds a node's largest headers, and bounds what another program can make this read. */
    static final int MAX_HEADER_BYTES = 128 * 1024;

    private record Head(int status, HttpHeaders headers) {}

    private final SocketChannel channel = SocketChannel.open();
    private final ByteBuffer unexpected = ByteBuffer.allocate(1);
    private InputStream in = InputStream.nullInputStream();
    private OutputStream out = OutputStream.nullOutputStream();
    private int headerBytesLeft;
    private long usedAtNanos;

    MemberConnection() throws IOException {}

    /**
     * Connects, and requires a response that names the cluster. The request does not name it,
     * because some servers echo headers.
     */
    void open(URI address, SSLContext tls, String cluster) throws IOException {
        Socket socket = channel.socket();
        socket.setTcpNoDelay(true);
        socket.connect(new InetSocketAddress(address.getHost(), address.getPort()));
        if (address.getScheme().equals("https")) {
            socket = secure(socket, address, tls);
        }
        in = new BufferedInputStream(socket.getInputStream());
        out = new BufferedOutputStream(socket.getOutputStream());
        write(HttpClients.newRequest().uri(address.resolve("/health/live")).build(), new byte[0]);
        Head head = readHead();
        if (!head.headers().allValues(ClusterHeader.NAME).equals(List.of(cluster))) {
            throw new ForeignResponseException("it does not name the cluster " + cluster);
        }
        var _ = new Body(head, "GET", true, () -> {}).readAllBytes();
        if (!channel.isOpen()) {
            throw new EOFException();
        }
    }

    private static Socket secure(Socket plain, URI address, SSLContext tls) throws IOException {
        String host = address.getHost().replaceAll("^\\[|]$", "");
        SSLSocket socket =
                (SSLSocket)
                        tls.getSocketFactory().createSocket(plain, host, address.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    /**
     * @param isStreamed whether to return a successful response before its body has arrived
     * @param onEnd runs once, when the body has been read or closed. The connection is then closed,
     *     or free for the next request
     */
    HttpResponse<InputStream> exchange(
            HttpRequest request, byte[] body, boolean isStreamed, Runnable onEnd)
            throws IOException {
        boolean isUploaded = true;
        try {
            write(request, body);
        } catch (IOException _) {
            // A node may reject a request, and close the connection, before it has read the body.
            isUploaded = false;
        }
        Head head = readHead();
        InputStream content = new Body(head, request.method(), isUploaded, onEnd);
        if (!isStreamed || head.status() >= 400) {
            content = new ByteArrayInputStream(content.readAllBytes());
        }
        return new ReceivedResponse(request, head.status(), head.headers(), content);
    }

    private void write(HttpRequest request, byte[] body) throws IOException {
        String url = request.uri().toASCIIString();
        int path = url.indexOf('/', "https://".length());
        int fragment = url.indexOf('#');
        StringBuilder head = new StringBuilder(512).append(request.method()).append(' ');
        head.append(url, path, fragment < 0 ? url.length() : fragment).append(" HTTP/1.1\r\n");
        if (request.headers().firstValue("Host").isEmpty()) {
            head.append("Host: ").append(request.uri().getRawAuthority()).append("\r\n");
        }
        for (Map.Entry<String, List<String>> header : request.headers().map().entrySet()) {
            for (String value : header.getValue()) {
                head.append(header.getKey()).append(": ").append(value).append("\r\n");
            }
        }
        head.append("Content-Length: ").append(body.length).append("\r\n\r\n");
        out.write(head.toString().getBytes(US_ASCII));
        out.write(body);
        out.flush();
    }

    /** Skips interim responses. */
    private Head readHead() throws IOException {
        headerBytesLeft = MAX_HEADER_BYTES;
        while (true) {
            String line = readLine();
            if (!line.startsWith("HTTP/1.1 ") || line.length() < 12) {
                throw new ProtocolException("not an HTTP/1.1 response");
            }
            Head head = new Head(parseNumber(line.substring(9, 12), 10), readHeaders());
            if (head.status() >= 200) {
                return head;
            }
        }
    }

    private HttpHeaders readHeaders() throws IOException {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            int colon = line.indexOf(':');
            if (colon <= 0) {
                throw new ProtocolException("a header has no name");
            }
            headers.computeIfAbsent(line.substring(0, colon), _ -> new ArrayList<>(1))
                    .add(line.substring(colon + 1));
        }
        return HttpHeaders.of(headers, (_, _) -> true);
    }

    /** A response's body. A node gives every body a length, or sends it in chunks. */
    private final class Body extends InputStream {
        private final boolean keepsConnection;
        private final Runnable onEnd;
        private final AtomicBoolean hasEnded = new AtomicBoolean();
        private boolean hasMoreChunks;
        private boolean isInChunk;
        private int bytesLeft;

        Body(Head head, String method, boolean isUploaded, Runnable onEnd) throws IOException {
            HttpHeaders headers = head.headers();
            this.onEnd = onEnd;
            keepsConnection =
                    isUploaded
                            && !headers.firstValue("Connection")
                                    .orElse("")
                                    .equalsIgnoreCase("close");
            if (!method.equals("HEAD") && head.status() != 204 && head.status() != 304) {
                hasMoreChunks = headers.firstValue("Transfer-Encoding").isPresent();
                String length = headers.firstValue("Content-Length").orElse("");
                bytesLeft = hasMoreChunks ? 0 : parseNumber(length, 10);
            }
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            if (bytesLeft == 0 && hasMoreChunks) {
                beginChunk();
            }
            if (bytesLeft == 0) {
                end(keepsConnection);
                return -1;
            }
            int count = in.read(bytes, from, Math.min(length, bytesLeft));
            if (count < 0) {
                throw new EOFException();
            }
            bytesLeft -= count;
            return count;
        }

        /** Avoids the default's buffer if the length is known. */
        @Override
        public byte[] readAllBytes() throws IOException {
            byte[] all = hasMoreChunks ? super.readAllBytes() : readNBytes(bytesLeft);
            end(keepsConnection);
            return all;
        }

        private void beginChunk() throws IOException {
            headerBytesLeft = MAX_HEADER_BYTES;
            if (isInChunk && !readLine().isEmpty()) {
                throw new ProtocolException("a chunk exceeds its size");
            }
            isInChunk = true;
            bytesLeft = parseNumber(readLine().split(";", 2)[0], 16);
            if (bytesLeft == 0) {
                readHeaders();
                hasMoreChunks = false;
            }
        }

        @Override
        public void close() {
            end(false);
        }

        private void end(boolean isReusable) {
            if (!hasEnded.getAndSet(true)) {
                if (!isReusable) {
                    MemberConnection.this.close();
                }
                usedAtNanos = System.nanoTime();
                onEnd.run();
            }
        }
    }

    private String readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream(64);
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            if (--headerBytesLeft < 0) {
                throw new ProtocolException("the headers exceed " + MAX_HEADER_BYTES + " bytes");
            }
            line.write(next);
        }
        return line.toString(ISO_8859_1).strip();
    }

    private static int parseNumber(String text, int radix) throws IOException {
        try {
            int number = Integer.parseInt(text, radix);
            if (number >= 0) {
                return number;
            }
        } catch (NumberFormatException _) {
            // Reported below.
        }
        throw new ProtocolException("'" + text + "' is not a status or a length");
    }

    boolean isOpen() {
        return channel.isOpen();
    }

    long usedAtNanos() {
        return usedAtNanos;
    }

    /**
     * Whether this idle connection is still open at both ends. A write on one that the node has
     * closed would have an unknown outcome.
     */
    boolean isUsable() {
        try {
            channel.configureBlocking(false);
            boolean isQuiet = channel.read(unexpected) == 0;
            channel.configureBlocking(true);
            return isQuiet && in.available() == 0;
        } catch (IOException _) {
            return false;
        }
    }

    /** Closes the channel and not its TLS layer, which could wait for a frozen node. */
    void close() {
        try {
            channel.close();
        } catch (IOException _) {
            // The descriptor is released in any case.
        }
    }
}
