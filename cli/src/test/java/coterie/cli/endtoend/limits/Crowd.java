package coterie.cli.endtoend.limits;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.ring.await.Await;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends a request from 32 fast and 32 slow clients, each on a socket of its own. A slow client
 * holds back the last byte of its body, or else leaves its response unread, until the fast ones are
 * done.
 */
final class Crowd {
    static final int CLIENTS = 32;

    private static final int REQUESTS_PER_FAST_CLIENT = 3;
    private static final Pattern CONTENT_LENGTH = Pattern.compile("(?i)content-length: (\\d+)");
    private static final int MIN_LARGE_BODY_BYTES = 16 << 10;

    /** Each address may use only a share of a node's limits. */
    private static final int ADDRESSES = 8;

    private Crowd() {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Request(String method, String target, Map<String, String> headers, byte[] body) {}

    /**
     * @param error the body if the status is 400 or more
     */
    record Response(int status, String error) {}

    /**
     * @param requests returns the request with a number. They may share their bodies
     */
    static List<Response> send(List<String> urls, IntFunction<Request> requests)
            throws InterruptedException, ExecutionException {
        CountDownLatch slowWaiting = new CountDownLatch(CLIENTS);
        CountDownLatch fastDone = new CountDownLatch(CLIENTS);
        List<Future<List<Response>>> clients = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < CLIENTS; i++) {
                int client = i;
                String url = urls.get(i % urls.size());
                clients.add(
                        threads.submit(() -> {
                            boolean[] isCounted = {false};
                            Pause pause =
                                    () -> {
                                        isCounted[0] = true;
                                        slowWaiting.countDown();
                                        fastDone.await();
                                    };
                            try {
                                return List.of(
                                        exchange(url, client, requests.apply(client), pause));
                            } finally {
                                if (!isCounted[0]) {
                                    slowWaiting.countDown();
                                }
                            }
                        }));
                clients.add(
                        threads.submit(() -> {
                            List<Response> responses = new ArrayList<>();
                            try {
                                for (int round = 1; round <= REQUESTS_PER_FAST_CLIENT; round++) {
                                    // The first round competes with the slow clients for memory.
                                    if (round == 2) {
                                        slowWaiting.await();
                                    }
                                    responses.add(
                                            exchange(
                                                    url,
                                                    client,
                                                    requests.apply(round * CLIENTS + client),
                                                    () -> {}));
                                }
                            } finally {
                                fastDone.countDown();
                            }
                            return responses;
                        }));
            }
        }
        List<Response> responses = new ArrayList<>();
        for (Future<List<Response>> client : clients) {
            responses.addAll(client.get());
        }
        return responses;
    }

    /** Sends one request, and again for as long as the response says so. */
    static Response sendAlone(String url, Request request, Predicate<Response> isRetried)
            throws InterruptedException {
        List<Response> responses = new ArrayList<>();
        Await.until(
                request.method() + " " + request.target() + " is served",
                () -> {
                    responses.add(sendOnce(url, request));
                    return !isRetried.test(responses.getLast());
                });
        return responses.getLast();
    }

    static Response sendOnce(String url, Request request) throws InterruptedException {
        return exchange(url, 0, request, () -> {});
    }

    private interface Pause {
        void run() throws InterruptedException;
    }

    private static Response exchange(String url, int client, Request request, Pause pause)
            throws InterruptedException {
        URI node = URI.create(url);
        try (Socket socket = new Socket()) {
            // Otherwise the kernel would take a whole response off the node.
            socket.setReceiveBufferSize(16 << 10);
            socket.setSoTimeout(Await.LIMIT_MILLIS);
            socket.bind(
                    new InetSocketAddress(
                            InetAddress.ofLiteral("127.0.0." + (2 + client % ADDRESSES)), 0));
            socket.connect(new InetSocketAddress(node.getHost(), node.getPort()));
            InputStream in = new BufferedInputStream(socket.getInputStream());
            try {
                write(socket.getOutputStream(), in, node, request, pause);
            } catch (IOException _) {
                // The node may have rejected the request before the end of its body.
            }
            String beginning = new String(in.readNBytes(12), ISO_8859_1);
            if (request.body().length < MIN_LARGE_BODY_BYTES) {
                pause.run();
            }
            int status = Integer.parseInt(beginning.substring(9));
            String headers = "";
            while (!headers.endsWith("\r\n\r\n")) {
                headers += (char) in.readNBytes(1)[0];
            }
            // If the node responds before the end of the request, it may not close the connection.
            Matcher length = CONTENT_LENGTH.matcher(headers);
            boolean hasBody = !request.method().equals("HEAD") && status != 204;
            if (hasBody && !length.find()) {
                in.transferTo(OutputStream.nullOutputStream());
                return new Response(status, "");
            }
            int bodyBytes = hasBody ? Integer.parseInt(length.group(1)) : 0;
            if (status < 400) {
                in.skipNBytes(bodyBytes);
                return new Response(status, "");
            }
            return new Response(status, new String(in.readNBytes(bodyBytes), ISO_8859_1));
        } catch (IOException | IndexOutOfBoundsException e) {
            return new Response(0, "no response from " + url + ": " + e);
        }
    }

    private static void write(
            OutputStream out, InputStream in, URI node, Request request, Pause pause)
            throws IOException, InterruptedException {
        byte[] body = request.body();
        StringBuilder head =
                new StringBuilder(
                        "%s %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\nContent-Length: %s\r\n"
                                .formatted(
                                        request.method(),
                                        request.target(),
                                        node.getAuthority(),
                                        body.length));
        request.headers().forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
        out.write(head.append("\r\n").toString().getBytes(ISO_8859_1));
        int allButLast = Math.max(0, body.length - 1);
        for (int sent = 0; sent < allButLast; sent += 64 << 10) {
            if (in.available() > 0) {
                return;
            }
            out.write(body, sent, Math.min(64 << 10, allButLast - sent));
        }
        if (body.length >= MIN_LARGE_BODY_BYTES) {
            pause.run();
        }
        out.write(body, allButLast, body.length - allButLast);
    }
}
