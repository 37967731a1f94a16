package coterie.benchmarks.components;

import coterie.benchmarks.harness.ForkFlags;
import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.harness.TempDirectory;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.server.HostContext;
import coterie.server.directory.StartException;
import coterie.server.local.LocalCluster;
import coterie.telemetry.Logging;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures sequential HTTP requests to a single node: reads and unsynced writes of 1 KiB over a
 * plain loopback socket. Compared with the storage benchmarks, it shows the overhead of HTTP,
 * routing and the hop to the shard's event loop.
 */
@State(Scope.Thread)
@Warmup(iterations = 3, time = 1)
@Fork(
        value = 1,
        jvmArgsPrepend = {
            ForkFlags.OPEN_NIO,
            ForkFlags.EXPORT_NIO,
            ForkFlags.NATIVE,
            ForkFlags.UNSAFE,
            ForkFlags.NO_BASE64_INTRINSICS
        })
public class HttpRoundTripBenchmark extends IoBenchmark {
    static {
        // Suppress the log messages about closed connections at the end of the benchmark.
        Logging.setLevel("warn");
    }

    private static final int VALUE_BYTES = 1024;

    /** The kind of request to send. */
    @Param({"GET", "PUT", "HEALTH"})
    public String request = "GET";

    private final byte[] buffer = new byte[1 << 14];
    private byte[] requestBytes = {};
    private @Nullable TempDirectory directory;
    private @Nullable LocalCluster cluster;
    private @Nullable Socket socket;
    private volatile @Nullable Throwable invariantViolation;

    /** Called by JMH. */
    public HttpRoundTripBenchmark() {}

    /** Starts the node and writes the key. */
    @Setup
    public void start() throws IOException, StartException, InterruptedException {
        int port = Ports.findFree(1).getFirst();
        HostContext host =
                new HostContext(1, "benchmark", violation -> invariantViolation = violation);
        SettingSources sources = new SettingSources().flag(Setting.STORAGE_DURABILITY, "async");
        directory = TempDirectory.create();
        cluster = new LocalCluster(1, port, directory.path(), Settings.from(sources), host);
        cluster.start();
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        requestBytes = putBucketRequest();
        int _ = roundTrip();
        requestBytes = putValueRequest();
        int _ = roundTrip();
        requestBytes =
                switch (request) {
                    case "PUT" -> putValueRequest();
                    case "HEALTH" -> encodeHeaders("GET /health/live", "");
                    default -> encodeHeaders("GET /v1/kv/benchmark/key", "");
                };
    }

    private static byte[] encodeHeaders(String line, String headers) {
        return (line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n")
                .getBytes(StandardCharsets.US_ASCII);
    }

    /** Makes the bucket last-write-wins, so that writes need no context. */
    private static byte[] putBucketRequest() {
        byte[] properties =
                "{\"conflict\":\"last-write-wins\"}".getBytes(StandardCharsets.US_ASCII);
        return put("/v1/buckets/benchmark", "application/json", properties);
    }

    private static byte[] putValueRequest() {
        byte[] value = PayloadGenerator.randomValue(VALUE_BYTES);
        return put("/v1/kv/benchmark/key", "application/octet-stream", value);
    }

    private static byte[] put(String path, String type, byte[] body) {
        byte[] headers =
                encodeHeaders(
                        "PUT " + path,
                        String.format(
                                Locale.ROOT,
                                "Content-Type: %s\r\nContent-Length: %d\r\n",
                                type,
                                body.length));
        byte[] bytes = Arrays.copyOf(headers, headers.length + body.length);
        System.arraycopy(body, 0, bytes, headers.length, body.length);
        return bytes;
    }

    /** Stops the node, and throws if it violated an invariant. */
    @TearDown
    public void stop() throws IOException {
        if (socket != null) {
            socket.close();
        }
        LocalCluster running = cluster;
        if (running != null) {
            running.nodes().forEach(running::kill);
        }
        if (directory != null) {
            directory.close();
        }
        Throwable violation = invariantViolation;
        if (violation != null) {
            throw new IllegalStateException("the node violated an invariant", violation);
        }
    }

    /** Sends one request and returns the status of the response. */
    @Benchmark
    public int roundTrip() throws IOException {
        Socket connection = socket;
        if (connection == null) {
            throw new IllegalStateException("no connection");
        }
        connection.getOutputStream().write(requestBytes);
        return readResponse(connection.getInputStream());
    }

    private int readResponse(InputStream in) throws IOException {
        int filled = 0;
        int bodyOffset = -1;
        while (bodyOffset < 0) {
            filled += read(in, filled);
            bodyOffset = endOfHeaders(filled);
        }
        String headers = new String(buffer, 0, bodyOffset, StandardCharsets.ISO_8859_1);
        int status = Integer.parseInt(headers, 9, 12, 10);
        if (status / 100 != 2) {
            throw new IOException("unexpected response: " + headers);
        }
        for (int end = bodyOffset + contentLength(headers); filled < end; ) {
            filled += read(in, filled);
        }
        return status;
    }

    private int read(InputStream in, int offset) throws IOException {
        int count = in.read(buffer, offset, buffer.length - offset);
        if (count <= 0) {
            throw new EOFException("the node closed the connection");
        }
        return count;
    }

    private int endOfHeaders(int filled) {
        for (int i = 3; i < filled; i++) {
            if (buffer[i] == '\n' && buffer[i - 1] == '\r' && buffer[i - 2] == '\n') {
                return i + 1;
            }
        }
        return -1;
    }

    private static int contentLength(String headers) {
        String name = "content-length: ";
        int offset = headers.toLowerCase(Locale.ROOT).indexOf(name);
        return offset < 0
                ? 0
                : Integer.parseInt(
                        headers, offset + name.length(), headers.indexOf('\r', offset), 10);
    }
}
