package coterie.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the ring change commands against a mock node with scripted responses. */
class RingChangeCommandsTest {

    private static final String PLAN =
            """
            {"epoch":8,"change":{"kind":"leave","member":"n2","force":false},"step":"begin",\
            "cancelled":false,"n":3,"partitionsMoved":12,"partitionsMovedAtLeast":11,"copies":40,\
            "estimatedBytes":3145728,"moves":[{"partition":3,"from":"n2","to":"n4"}]}\
            """;

    private static final String IN_PROGRESS =
            """
            {"epoch":8,"members":[{"id":"n1"},{"id":"n2"}],"change":{"kind":"leave","member":"n2",\
            "step":"begin","cancelled":%s,"progress":{"copiesTotal":40,"copiesLeft":%d}}}\
            """;

    private final List<String> requests = new ArrayList<>();
    private final Deque<String> clusterDocuments = new ArrayDeque<>();
    private final HttpServer node = node();
    private String plan = PLAN;

    private HttpServer node() {
        try {
            HttpServer server =
                    HttpServer.create(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.createContext("/", this::respond);
            server.start();
            return server;
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @AfterEach
    void stop() {
        node.stop(0);
    }

    private void respond(HttpExchange exchange) throws IOException {
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        String target = exchange.getRequestURI().toString();
        boolean isRead = exchange.getRequestMethod().equals("GET");
        if (!isRead) {
            requests.add(exchange.getRequestMethod() + " " + target + " " + body);
        }
        boolean rejected = target.contains("n9");
        String responseBody =
                isRead
                        ? clusterDocuments.size() > 1
                                ? clusterDocuments.removeFirst()
                                : clusterDocuments.getFirst()
                        : rejected
                                ? "{\"type\":\"urn:coterie:problem:not-found\",\"detail\":\"n9 is unknown\"}"
                                : plan;
        byte[] bytes = responseBody.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
        exchange.sendResponseHeaders(rejected ? 404 : isRead ? 200 : 202, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private CliResult run(String... arguments) {
        List<String> withUrl = new ArrayList<>(List.of(arguments));
        withUrl.add("--url");
        withUrl.add("http://127.0.0.1:" + node.getAddress().getPort());
        return CliResult.run(withUrl.toArray(String[]::new));
    }

    @Test
    void eachCommandSendsExpectedRequest() {
        run("leave", "n2");
        run("leave", "n2", "--force", "--dry-run");
        run("remove", "n2", "--force");
        run("remove", "n2", "--allow-fewer-replicas");
        run("remove", "n2", "--allow-blocked");
        run("leave", "n2", "--allow-fewer-replicas");
        run("replace", "n2", "--by", "n5");
        run("set", "n2", "--weight", "2", "--zone", "b");
        run("cancel");
        assertThat(requests)
                .containsExactly(
                        "POST /v1/cluster/members/n2/leave?dryRun=false ",
                        "POST /v1/cluster/members/n2/leave?dryRun=true&force=true ",
                        "POST /v1/cluster/members/n2/remove?dryRun=false&force=true ",
                        "POST /v1/cluster/members/n2/remove?dryRun=false&allowFewerReplicas=true ",
                        "POST /v1/cluster/members/n2/remove?dryRun=false&allowBlocked=true ",
                        "POST /v1/cluster/members/n2/leave?dryRun=false&force=true ",
                        "POST /v1/cluster/members/n2/replace?dryRun=false {\"by\":\"n5\"}",
                        "PATCH /v1/cluster/members/n2?dryRun=false {\"weight\":2,\"zone\":\"b\"}",
                        "POST /v1/cluster/cancel?dryRun=false ");
    }

    @Test
    void planNamesTheBucketsThatLoseKeys() {
        assertThat(outputWithLoss("{'maxN':1,'buckets':[],'defaultBuckets':false}"))
                .contains("keys that a request wrote with N up to 1 may be lost\n")
                .doesNotContain("warning");
        assertThat(outputWithLoss("{'maxN':3,'buckets':['a','b'],'defaultBuckets':true}"))
                .contains("will lose keys with N up to 3: a, b, all without properties");
    }

    @Test
    void planWarnsOfWritesThatOnlyTheRemovedMembersMayHave() {
        String risk = "'risk':{'buckets':['a'],'defaultBuckets':true,'strongKeys':true}";

        assertThat(outputWithLoss("null," + risk))
                .contains(
                        "warning: buckets that may lose acknowledged writes",
                        ": a, all without properties, all with strong keys\n");
    }

    private String outputWithLoss(String loss) {
        plan = PLAN.replace("\"moves\"", "\"loss\":" + loss.replace('\'', '"') + ",\"moves\"");
        return run("remove", "n2").assertSuccess();
    }

    @Test
    void planIsPrinted() {
        assertThat(run("leave", "n2"))
                .isEqualTo(
                        new CliResult(
                                0,
                                "leave n2: epoch 8, begin\n12 partitions change their owner (11 at"
                                        + " least must), 40 copies are to be made, about 3.0 MiB\n",
                                ""));
        assertThat(run("leave", "n2", "--dry-run").out())
                .contains("leave n2 would be: epoch 8", "PARTITION  FROM  TO\n3          n2    n4");
        assertThat(run("leave", "n2", "--json").out()).isEqualTo(PLAN + "\n");
    }

    @Test
    void waitPrintsProgressUntilChangeEnds() {
        clusterDocuments.add(String.format(Locale.ROOT, IN_PROGRESS, "false", 40));
        clusterDocuments.add(String.format(Locale.ROOT, IN_PROGRESS, "false", 20));
        clusterDocuments.add("{\"epoch\":10,\"members\":[{\"id\":\"n1\"}],\"change\":null}");
        CliResult result = run("leave", "n2", "--wait");
        assertThat(result.status()).isZero();
        assertThat(result.err())
                .isEqualTo(
                        """
                        leave n2: begin [........................] 0 %
                        leave n2: begin [############............] 50 %
                        leave n2: done, epoch 10
                        """);
    }

    @Test
    void waitFailsWhenChangeIsCancelled() {
        clusterDocuments.add(String.format(Locale.ROOT, IN_PROGRESS, "true", 40));
        clusterDocuments.add(
                "{\"epoch\":10,\"members\":[{\"id\":\"n1\"},{\"id\":\"n2\"}],\"change\":null}");
        CliResult result = run("leave", "n2", "--wait");
        assertThat(result.status()).isEqualTo(1);
        assertThat(result.err()).endsWith("leave n2: undone, epoch 10\n");
    }

    @Test
    void invalidArgumentsProduceSpecificErrors() {
        assertThat(run("leave", "n9"))
                .isEqualTo(new CliResult(1, "", "not-found: n9 is unknown\n"));
        assertThat(run("set", "n2").err()).contains("--weight, --zone");
        assertThat(run("set", "n2").status()).isEqualTo(2);
        assertThat(run("set", "n2", "--weight", "much").status()).isEqualTo(2);
        assertThat(run("replace", "n2").status()).isEqualTo(2);
        assertThat(run("leave").status()).isEqualTo(2);
        assertThat(requests).hasSize(1);
    }
}
