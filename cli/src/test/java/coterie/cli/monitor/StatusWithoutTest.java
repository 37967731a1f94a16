package coterie.cli.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the options of {@code status --without} to the node, and its forecast to the exit. */
class StatusWithoutTest {

    @ParameterizedTest
    @CsvSource({
        "'--without=n2,n3', 'without=n2,n3', true, 0",
        "'--without=n2,n3', 'without=n2,n3', false, 1",
        "--without-zone=a, zone=a, false, 1",
        "--without-region=eu, region=eu, false, 1"
    })
    void exitStatusTellsWhetherAllRequestsWouldSucceed(
            String option, String query, boolean isAvailable, int status) throws IOException {
        byte[] forecast =
                """
                {"down":[],"without":["n2","n3"],"voters":3,"runningVoters":1,"available":%s,
                 "keys":[],"warnings":[]}
                """
                        .formatted(isAvailable)
                        .getBytes(UTF_8);
        List<String> queries = new CopyOnWriteArrayList<>();
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                OutageOptions.PATH,
                exchange -> {
                    try (exchange) {
                        queries.addAll(List.of(exchange.getRequestURI().getQuery().split("&", 0)));
                        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                        exchange.sendResponseHeaders(200, forecast.length);
                        exchange.getResponseBody().write(forecast);
                    }
                });
        node.start();
        try {
            String url = "--url=http://127.0.0.1:" + node.getAddress().getPort();

            CliResult result = CliResult.run("status", "--json", option, url);

            assertThat(queries).containsExactly(query);
            assertThat(result.out()).contains("runningVoters");
            assertThat(result.status()).isEqualTo(status);
        } finally {
            node.stop(0);
        }
    }

    @Test
    @Tag("ci")
    void emptyListAndUnknownNamesAreToldFromAFailure(@TempDir Path directory) throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 1, new SettingSources())) {
            for (String option :
                    List.of(
                            "--without=",
                            "--without=,",
                            "--without=n1,n9",
                            "--without-zone=z",
                            "--without-region=r")) {
                CliResult json = cluster.run(0, "status", "--json", option);
                CliResult text = cluster.run(0, "status", option);

                assertThat(json.out())
                        .as(option)
                        .startsWith("{\"error\":\"unknown-name\",\"detail\":\"there is no ");
                assertThat(text.out()).isEmpty();
                assertThat(List.of(json, text))
                        .allMatch(result ->
                                result.status() == 1 && result.err().contains("there is no "));
            }
            for (CliResult failure :
                    List.of(
                            cluster.run(0, "status", "--json", "--without=n1"),
                            cluster.run(
                                    0,
                                    "status",
                                    "--json",
                                    "--without=,",
                                    "--without-zone=default"))) {
                assertThat(failure.out()).contains("\"available\":false").doesNotContain("error");
                assertThat(failure.status()).isEqualTo(1);
            }
        }
    }
}
