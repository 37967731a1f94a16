package coterie.cli.endtoend.network;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.Browser;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * An nginx or HAProxy process on a loopback port, in front of three addresses, or for nginx more.
 */
final class ReverseProxy implements AutoCloseable {

    /** The proxy and its configuration: a typical one, or the one in {@code docs/proxies.md}. */
    enum Setup {
        TYPICAL_NGINX,
        TYPICAL_HAPROXY,
        DOCUMENTED_NGINX,
        DOCUMENTED_HAPROXY
    }

    private static final String TYPICAL_NGINX =
            """
            upstream coterie_nodes { server 10.0.0.1:8101; server 10.0.0.2:8101; server 10.0.0.3:8101; }
            server { listen 8100; location / { proxy_pass http://coterie_nodes; } }
            """;

    private static final String TYPICAL_HAPROXY =
            """
            listen coterie
                bind :8100
                mode http
                timeout connect 5s
                timeout client 50s
                timeout server 50s
                option forwardfor
                compression algo gzip
                server n1 10.0.0.1:8101
            """;

    /**
     * Runs nginx as a single process that writes only inside its prefix directory, and compresses
     * every content type.
     */
    private static final String NGINX_MAIN =
            """
            daemon off; master_process off; pid nginx.pid; error_log stderr;
            events {}
            http {
                access_log off; gzip on; gzip_types *;
                client_body_temp_path body; proxy_temp_path proxy;
                fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
                %s
            }
            """;

    private final int port = NodeUnderTest.freePorts(1).getFirst();
    private final Process process;

    ReverseProxy(Setup setup, Path parent, List<String> urls) throws IOException {
        Path directory = Files.createTempDirectory(parent, "proxy");
        String text =
                switch (setup) {
                    case TYPICAL_NGINX -> NGINX_MAIN.formatted(TYPICAL_NGINX);
                    case TYPICAL_HAPROXY -> TYPICAL_HAPROXY;
                    case DOCUMENTED_NGINX -> NGINX_MAIN.formatted(documentedConfig("nginx"));
                    case DOCUMENTED_HAPROXY -> documentedConfig("haproxy");
                };
        for (String url : urls.subList(3, urls.size())) {
            text =
                    text.replace(
                            "keepalive ", "server " + url.replace("http://", "") + "; keepalive ");
        }
        for (int i = 0; i < 3; i++) {
            text = text.replace("10.0.0." + (i + 1) + ":8101", urls.get(i).replace("http://", ""));
        }
        text = text.replaceFirst("(listen|bind) :?8100", "$1 127.0.0.1:" + port);
        assertThat(text)
                .as("every address is on loopback")
                .doesNotContain("10.0.0.")
                .contains("127.0.0.1:" + port);
        String file = Files.writeString(directory.resolve("proxy.conf"), text).toString();
        List<String> command =
                setup == Setup.TYPICAL_NGINX || setup == Setup.DOCUMENTED_NGINX
                        ? List.of(
                                Browser.findOnPath("nginx").getPath(),
                                "-e",
                                "stderr",
                                "-p",
                                directory.toString(),
                                "-c",
                                file)
                        : List.of(Browser.findOnPath("haproxy").getPath(), "-db", "-f", file);
        Path log = directory.resolve("log");
        process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        PartitionableCluster.await("the proxy listens", () -> !process.isAlive() || isListening());
        assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
    }

    private static String documentedConfig(String language) throws IOException {
        Path root = Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
        return Files.readString(root.resolve("docs/proxies.md"))
                .replaceFirst("(?s).*?```" + language + "\n(.*?)```.*", "$1");
    }

    private boolean isListening() {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException _) {
            return false;
        }
    }

    String url() {
        return "http://127.0.0.1:" + port;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
