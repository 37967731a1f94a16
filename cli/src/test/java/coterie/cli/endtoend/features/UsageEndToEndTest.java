package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.AdminDocuments;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.console.Usage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two callers send every kind of request through three nodes, and an operator looks at the load.
 */
@Tag("ci")
class UsageEndToEndTest {
    private static final int NODES = 3;
    private static final int ROUNDS = 6;

    @TempDir private static Path directory;
    @AutoClose private static EmbeddedCluster cluster;
    @AutoClose private static final HttpClient http = HttpClient.newHttpClient();

    @BeforeAll
    static void start() throws Exception {
        Path root = Files.writeString(directory.resolve("root"), "r".repeat(32));
        cluster =
                new EmbeddedCluster(
                        directory,
                        NODES,
                        new SettingSources()
                                .flag(Setting.ROOT_TOKEN_FILE, root.toString())
                                .flag(Setting.METRICS_BUCKETS, "carts, orders"));
        run("root", "status", "--wait-safe", "60s").assertSuccess();
        for (String token :
                List.of(
                        "ops --role=admin",
                        "shop --role=write:*",
                        "job --role=write:carts",
                        "viewer --role=read:carts")) {
            String[] arguments = ("token create " + token).split(" ", -1);
            Files.writeString(
                    directory.resolve(arguments[2]),
                    run("root", arguments).assertSuccess().strip());
        }
        await(
                "the table exists",
                () ->
                        dynamo(
                                        0,
                                        "root",
                                        "CreateTable",
                                        "{'TableName':'orders','BillingMode':'PAY_PER_REQUEST',"
                                                + "'KeySchema':[{'AttributeName':'id','KeyType':'HASH'}],"
                                                + "'AttributeDefinitions':"
                                                + "[{'AttributeName':'id','AttributeType':'S'}]}")
                                .body()
                                .matches(".*(TableDescription|ResourceInUse).*"));
        for (int i = 0; i < NODES; i++) {
            int node = i;
            await(
                    "the node knows all tokens",
                    () -> send(node, "viewer", "GET", "/v1/caller", "").statusCode() == 200);
            await(
                    "the node knows the table",
                    () ->
                            dynamo(node, "root", "DescribeTable", "{'TableName':'orders'}")
                                    .body()
                                    .contains("ACTIVE"));
        }
        for (int round = 0; round < ROUNDS; round++) {
            sendOrdinaryRequests(round % NODES, round);
            sendStrongRequests(round % NODES, round);
        }
        expect(204, send(0, "job", "PUT", "/v1/kv/carts/once", "x", "Coterie-W", "1"));
    }

    private static void sendOrdinaryRequests(int node, int round) {
        expect(204, send(node, "shop", "PUT", "/v1/kv/carts/guest%1B", "12345"));
        expect(204, send(node, "shop", "PUT", "/v1/kv/carts/guest%1B", "12345", "Coterie-W", "2"));
        expect(404, send(node, "job", "GET", "/v1/kv/carts/none" + round, "", "Coterie-R", "1"));
        expect(403, send(node, "job", "GET", "/v1/kv/secret/k", ""));
        expect(
                200,
                send(
                        node,
                        "job",
                        "POST",
                        "/v1/batch",
                        "{'op':'put','bucket':'carts','key':'tmp%s','text':'abc'}\n"
                                        .formatted(round)
                                + "{'op':'get','bucket':'secret','key':'k'}",
                        "Content-Type",
                        "application/x-ndjson"));
        expect(200, send(node, "job", "DELETE", "/v1/kv/carts?prefix=tmp" + round, ""));
        expect(200, send(node, "shop", "GET", "/v1/kv/mail@?values=true&prefix=ada/", ""));
    }

    private static void sendStrongRequests(int node, int round) {
        String keys =
                "{'keys':[{'bucket':'bank','key':'ada'%1$s},{'bucket':'bank','key':'k%2$s'%1$s}]}";
        expect(
                200,
                send(
                        node,
                        "shop",
                        "PUT",
                        "/v1/transactions/t" + round,
                        keys.formatted(",'text':'10'", round)));
        expect(200, send(node, "shop", "POST", "/v1/snapshot", keys.formatted("", round)));
        expect(200, send(node, "shop", "GET", "/v1/strong/bank/ada", ""));
        expect(404, send(node, "shop", "GET", "/v1/locks/nightly", ""));
        expect(
                200,
                dynamo(
                        node,
                        "shop",
                        "PutItem",
                        "{'TableName':'orders','Item':{'id':{'S':'big one'}}}"));
        expect(
                200,
                dynamo(
                        node,
                        "shop",
                        "BatchGetItem",
                        "{'RequestItems':{'orders':{'Keys':[{'id':{'S':'big one'}},{'id':{'S':'%s'}}]}}}"
                                .formatted(round)));
        expect(
                200,
                dynamo(
                        node,
                        "shop",
                        "Query",
                        "{'TableName':'orders','KeyConditionExpression':'id = :id',"
                                + "'ExpressionAttributeValues':{':id':{'S':'big one'}}}"));
        expect(
                400,
                dynamo(node, "job", "GetItem", "{'TableName':'orders','Key':{'id':{'S':'a'}}}"));
    }

    private static void expect(int status, HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    }

    private static HttpResponse<String> dynamo(
            int node, String caller, String operation, String body) {
        return send(
                node, caller, "POST", "/", body, "X-Amz-Target", "DynamoDB_20120810." + operation);
    }

    private static HttpResponse<String> send(
            int node, String caller, String method, String target, String body, String... headers) {
        try {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(URI.create(cluster.url(node) + target))
                            .method(
                                    method,
                                    HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                            .header(
                                    "Authorization",
                                    "Bearer " + Files.readString(directory.resolve(caller)));
            if (headers.length > 0) {
                request.headers(headers);
            }
            return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static CliResult run(String caller, String... arguments) {
        return cluster.run(
                0,
                Stream.concat(
                                Stream.of(arguments),
                                Stream.of("--token-file", directory.resolve(caller).toString()))
                        .toArray());
    }

    private static CliResult top(String caller) {
        return run(caller, "top", "--buckets", "--keys", "--count=1", "--interval=100ms");
    }

    private static List<String> totals() {
        byte[] json =
                send(1, "ops", "GET", "/v1/cluster/usage", "")
                        .body()
                        .getBytes(StandardCharsets.UTF_8);
        return AdminDocuments.read(json, Usage.class).rows().stream()
                .map(row ->
                        "%s %s %s %s %s: %s"
                                .formatted(
                                        row.space().label(),
                                        row.bucket(),
                                        row.caller(),
                                        row.kind().label(),
                                        row.describeQuorum(),
                                        row.requests()))
                .toList();
    }

    /** The steps share one cluster, and the last ones change it. */
    @Test
    void operatorSeesWhoUsesWhat() throws Exception {
        await(
                "the last write is reported",
                () -> totals().toString().contains("1 of 3, strict: 1"));
        assertTotalsAreExact();
        assertTopNamesCallersAndKeys();
        assertViewerSeesOnlyItsBucket();
        assertThat(run("ops", "advise", "--bucket=carts").err())
                .contains("'job' has written to 'carts' with a weaker quorum");
        assertThat(run("ops", "advise", "--bucket=bank").err()).isEmpty();
        assertThat(send(0, "viewer", "GET", "/metrics", "").body())
                .contains(
                        "coterie_bucket_requests_total{bucket=\"carts\",kind=\"write\"} 9.0",
                        "coterie_bucket_bytes_total{bucket=\"carts\",kind=\"write\"} 27.0",
                        "coterie_bucket_requests_total{bucket=\"orders\",kind=\"scan\"} 2.0")
                .doesNotContain("bank", "guest", "shop");

        cluster.kill(2);

        assertThat(top("ops").err()).contains("not reporting, because they are down: n3");
    }

    private static void assertTotalsAreExact() {
        assertThat(totals())
                .containsExactlyInAnyOrder(
                        "ordinary carts shop write 2 of 3, strict: 12",
                        "ordinary carts job read 1 of 3, strict: 6",
                        "ordinary carts job write 2 of 3, strict: 12",
                        "ordinary carts job scan 2 of 3, strict: 6",
                        "ordinary carts job write 1 of 3, strict: 1",
                        "ordinary mail@ shop scan 2 of 3, strict: 6",
                        "strong bank shop write strong: 12",
                        "strong bank shop read strong: 18",
                        "lock null shop wait strong: 6",
                        "table orders shop write strong: 6",
                        "table orders shop read strong: 12",
                        "table orders shop scan strong: 6");
    }

    private static void assertTopNamesCallersAndKeys() {
        String text = top("ops").assertSuccess();
        assertThat(text).containsPattern("carts +job +write +1 of 3, strict\\* .* 1\\n");
        assertThat(text.substring(text.indexOf("REPLICAS")).lines().skip(1))
                .map(line ->
                        line.replaceAll("  +", "|")
                                .replaceFirst("(\\|[\\d.]+%?){3}\\|[-\\d.]+", ""))
                .containsExactlyInAnyOrder(
                        "carts|guest%1B|12|n1 n2 n3",
                        "mail@|ada/|-|n1 n2 n3",
                        "bank (strong)|ada|-|n1 n2 n3",
                        "(locks)|nightly|-|n1 n2 n3",
                        "orders (table)|big one|-|n1 n2 n3");
    }

    private static void assertViewerSeesOnlyItsBucket() {
        assertThat(top("viewer").assertSuccess())
                .containsPattern("carts +\\(others\\) +write +2 of 3, strict .* 24\\n")
                .contains("guest%1B");
        assertThat(send(0, "viewer", "GET", "/v1/cluster/usage", "").body())
                .doesNotContain(
                        "shop", "job", "mail", "bank", "ada", "nightly", "orders", "big one");
    }
}
