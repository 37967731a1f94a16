package coterie.cli.endtoend.clients;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static software.amazon.awssdk.enhanced.dynamodb.mapper.StaticAttributeTags.primaryPartitionKey;
import static software.amazon.awssdk.enhanced.dynamodb.mapper.StaticAttributeTags.primarySortKey;
import static software.amazon.awssdk.enhanced.dynamodb.mapper.StaticAttributeTags.secondaryPartitionKey;

import com.amazonaws.services.dynamodbv2.AcquireLockOptions;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBLockClient;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBLockClientOptions;
import com.amazonaws.services.dynamodbv2.CreateDynamoDBTableOptions;
import com.amazonaws.services.dynamodbv2.LockItem;
import com.amazonaws.services.dynamodbv2.model.LockCurrentlyUnavailableException;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.enhanced.dynamodb.DynamoDbEnhancedClient;
import software.amazon.awssdk.enhanced.dynamodb.DynamoDbTable;
import software.amazon.awssdk.enhanced.dynamodb.TableSchema;
import software.amazon.awssdk.enhanced.dynamodb.extensions.VersionedRecordExtension;
import software.amazon.awssdk.enhanced.dynamodb.model.QueryConditional;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.InternalServerErrorException;
import software.amazon.awssdk.services.dynamodb.model.ProvisionedThroughput;
import software.amazon.awssdk.services.dynamodb.model.ReturnValue;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;
import tools.jackson.databind.JsonNode;

/**
 * Amazon's own clients against three nodes, with and without access tokens, and with no retries.
 */
@Tag("ci")
@ParameterizedClass
@ValueSource(booleans = {false, true})
class AwsClientsTest {

    private static final int NODES = 3;
    private static final int CLIENTS = 64;
    private static final int ADDS = 10;

    @TempDir private static Path directory;
    private static EmbeddedCluster cluster;
    private static AwsBasicCredentials key;
    private static List<DynamoDbClient> nodes;

    @Parameter boolean hasTokens;

    /** An item for the enhanced client, which needs a mutable class. */
    private static final class Order {
        String customer;
        Integer number;
        String status;
        Long version;

        static Order of(String customer, int number) {
            Order order = new Order();
            order.customer = customer;
            order.number = number;
            order.status = "open";
            return order;
        }
    }

    private static final TableSchema<Order> ORDER =
            TableSchema.builder(Order.class)
                    .newItemSupplier(Order::new)
                    .addAttribute(
                            String.class,
                            a ->
                                    a.name("customer")
                                            .getter(o -> o.customer)
                                            .setter((o, v) -> o.customer = v)
                                            .tags(primaryPartitionKey()))
                    .addAttribute(
                            Integer.class,
                            a ->
                                    a.name("number")
                                            .getter(o -> o.number)
                                            .setter((o, v) -> o.number = v)
                                            .tags(primarySortKey()))
                    .addAttribute(
                            String.class,
                            a ->
                                    a.name("status")
                                            .getter(o -> o.status)
                                            .setter((o, v) -> o.status = v)
                                            .tags(secondaryPartitionKey("by-status")))
                    .addAttribute(
                            Long.class,
                            a ->
                                    a.name("version")
                                            .getter(o -> o.version)
                                            .setter((o, v) -> o.version = v)
                                            .tags(
                                                    VersionedRecordExtension.AttributeTags
                                                            .versionAttribute()))
                    .build();

    @BeforeParameterizedClassInvocation
    static void start(boolean hasTokens) throws Exception {
        System.setProperty("aws.disableEc2Metadata", "true");
        SettingSources settings = new SettingSources();
        if (hasTokens) {
            settings.flag(
                    Setting.DYNAMODB_KEY_FILE,
                    Files.writeString(directory.resolve("key"), "k".repeat(32)).toString());
        }
        cluster =
                new EmbeddedCluster(directory.resolve("tokens-" + hasTokens), NODES, settings)
                        .awaitClusterId();
        key = hasTokens ? accessKey() : AwsBasicCredentials.create("dummy", "dummy");
        nodes = IntStream.range(0, NODES).mapToObj(AwsClientsTest::client).toList();
    }

    private static AwsBasicCredentials accessKey() {
        String token =
                cluster.run(0, "token", "create", "app", "--role=admin").assertSuccess().strip();
        await(
                "all nodes know the token",
                () ->
                        IntStream.range(0, NODES)
                                .allMatch(node ->
                                        cluster.api(node).get("/v1/caller").status() == 401));
        JsonNode pair =
                cluster.api(0)
                        .withHeader("Authorization", "Bearer " + token)
                        .getJson("/v1/caller/access-key");
        return AwsBasicCredentials.create(
                pair.path("accessKeyId").asString(), pair.path("secretAccessKey").asString());
    }

    private static DynamoDbClient client(int node) {
        return DynamoDbClient.builder()
                .endpointOverride(URI.create(cluster.url(node)))
                .region(Region.EU_WEST_1)
                .credentialsProvider(StaticCredentialsProvider.create(key))
                .overrideConfiguration(c ->
                        c.retryStrategy(AwsRetryStrategy.doNotRetry())
                                .defaultProfileFile(ProfileFile.aggregator().build()))
                .build();
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        cluster.close();
        nodes.forEach(DynamoDbClient::close);
    }

    private static DynamoDbEnhancedClient enhanced(int node) {
        return DynamoDbEnhancedClient.builder().dynamoDbClient(nodes.get(node)).build();
    }

    @Test
    void theEnhancedClientUsesVersionsQueriesIndexesAndTransactions() {
        enhanced(0).table("orders", ORDER).createTable();
        nodes.get(1).waiter().waitUntilTableExists(r -> r.tableName("orders"));
        DynamoDbTable<Order> orders = enhanced(1).table("orders", ORDER);
        IntStream.rangeClosed(8, 11).forEach(number -> orders.putItem(Order.of("ann", number)));
        Order paid = orders.getItem(Order.of("ann", 9));
        paid.status = "paid";

        enhanced(2)
                .transactWriteItems(
                        r -> r.addUpdateItem(orders, paid).addPutItem(orders, Order.of("ann", 12)));

        assertThatThrownBy(() -> orders.updateItem(paid))
                .isInstanceOf(ConditionalCheckFailedException.class);
        assertThatThrownBy(() ->
                        enhanced(0)
                                .transactWriteItems(r ->
                                        r.addPutItem(orders, Order.of("ann", 13))
                                                .addUpdateItem(orders, paid)))
                .isInstanceOfSatisfying(
                        TransactionCanceledException.class,
                        e ->
                                assertThat(e.cancellationReasons())
                                        .extracting(CancellationReason::code)
                                        .containsExactly("None", "ConditionalCheckFailed"));
        QueryConditional annsOrders = QueryConditional.keyEqualTo(k -> k.partitionValue("ann"));
        assertThat(
                        orders.query(r ->
                                        r.queryConditional(annsOrders)
                                                .scanIndexForward(false)
                                                .limit(2))
                                .items())
                .extracting(order -> order.number)
                .containsExactly(12, 11, 10, 9, 8);
        QueryConditional isOpen = QueryConditional.keyEqualTo(k -> k.partitionValue("open"));
        assertThat(orders.index("by-status").query(isOpen).iterator().next().items())
                .extracting(order -> order.number)
                .containsExactlyInAnyOrder(8, 10, 11, 12);
    }

    @Test
    void sixtyFourClientsAddToOneItemWithoutLosses() throws Exception {
        enhanced(0).table("counters", ORDER).createTable();
        UpdateItemRequest add =
                UpdateItemRequest.builder()
                        .tableName("counters")
                        .key(ORDER.itemToMap(Order.of("all", 0), List.of("customer", "number")))
                        .updateExpression("ADD n :one")
                        .expressionAttributeValues(Map.of(":one", AttributeValue.fromN("1")))
                        .returnValues(ReturnValue.UPDATED_NEW)
                        .build();
        AtomicInteger unknownOutcomes = new AtomicInteger();
        Queue<Integer> counts = new ConcurrentLinkedQueue<>();
        List<Callable<Object>> adds = new ArrayList<>();
        for (int i = 0; i < CLIENTS * ADDS; i++) {
            DynamoDbClient node = nodes.get(i % NODES);
            Runnable request =
                    () ->
                            counts.add(
                                    Integer.valueOf(
                                            node.updateItem(add).attributes().get("n").n()));
            adds.add(
                    Executors.callable(() ->
                            await("the add succeeds", () -> succeeds(request, unknownOutcomes))));
        }

        try (ExecutorService clients = Executors.newFixedThreadPool(CLIENTS)) {
            for (var result : clients.invokeAll(adds)) {
                result.get();
            }
        }

        var item = nodes.getFirst().getItem(r -> r.tableName("counters").key(add.key())).item();
        int total = Integer.parseInt(item.get("n").n());
        assertThat(total).isBetween(adds.size(), adds.size() + unknownOutcomes.get());
        assertThat(counts).doesNotHaveDuplicates().allMatch(count -> count >= 1 && count <= total);
    }

    /**
     * On a busy machine, a request can miss the API's fixed deadline. StoreRulesTest shows in
     * simulated time that contention alone causes no errors.
     */
    private static boolean succeeds(Runnable request, AtomicInteger unknownOutcomes) {
        try {
            request.run();
            return true;
        } catch (InternalServerErrorException e) {
            unknownOutcomes.incrementAndGet();
        } catch (DynamoDbException e) {
            if (!e.isThrottlingException()) {
                throw e;
            }
        }
        return false;
    }

    private static AmazonDynamoDBLockClient locks(int node) {
        return new AmazonDynamoDBLockClient(
                AmazonDynamoDBLockClientOptions.builder(nodes.get(node), "locks")
                        .withOwnerName("owner" + node)
                        .withLeaseDuration(600L)
                        .withCreateHeartbeatBackgroundThread(false)
                        .build());
    }

    @Test
    void theLockClientExcludesASecondOwnerUntilTheRelease() throws Exception {
        ProvisionedThroughput throughput =
                ProvisionedThroughput.builder()
                        .readCapacityUnits(1L)
                        .writeCapacityUnits(1L)
                        .build();
        AmazonDynamoDBLockClient.createLockTableInDynamoDB(
                CreateDynamoDBTableOptions.builder(nodes.get(0), throughput, "locks").build());
        AcquireLockOptions leader =
                AcquireLockOptions.builder("leader").withShouldSkipBlockingWait(true).build();
        try (AmazonDynamoDBLockClient first = locks(1);
                AmazonDynamoDBLockClient second = locks(2)) {
            LockItem lock = first.acquireLock(leader);
            first.sendHeartbeat(lock);

            assertThatThrownBy(() -> second.acquireLock(leader))
                    .isInstanceOf(LockCurrentlyUnavailableException.class);
            assertThat(first.releaseLock(lock)).isTrue();
            assertThat(second.acquireLock(leader).getOwnerName()).isEqualTo("owner2");
        }
    }

    @Test
    void boto3WritesATableThatTheAwsCliReads() throws Exception {
        assumeTrue(
                System.getenv("CI") != null
                        || Stream.of("/usr/bin/aws", "/usr/lib/python3/dist-packages/boto3")
                                .map(Path::of)
                                .allMatch(Files::exists),
                "awscli or python3-boto3 is not installed");
        Path script = Path.of(getClass().getResource("boto3_check.py").toURI());

        assertThat(run("/usr/bin/python3", script.toString(), cluster.url(1), "python"))
                .isEqualTo("31");
        assertThat(
                        run(
                                "/usr/bin/aws",
                                "dynamodb",
                                "scan",
                                "--table-name=python",
                                "--page-size=10",
                                "--query=length(Items)",
                                "--endpoint-url=" + cluster.url(2)))
                .isEqualTo("31");
    }

    /** The environment is replaced, so that the user's AWS configuration cannot apply. */
    private static String run(String... command) throws IOException, InterruptedException {
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile());
        builder.environment().clear();
        builder.environment()
                .putAll(
                        Map.of(
                                "HOME",
                                directory.toString(),
                                "AWS_ACCESS_KEY_ID",
                                key.accessKeyId(),
                                "AWS_SECRET_ACCESS_KEY",
                                key.secretAccessKey(),
                                "AWS_DEFAULT_REGION",
                                "us-east-1",
                                "AWS_MAX_ATTEMPTS",
                                "1",
                                "AWS_EC2_METADATA_DISABLED",
                                "true"));
        Process process = builder.start();
        try {
            return new CliResult(process.waitFor(), Files.readString(out), Files.readString(err))
                    .assertSuccess()
                    .strip();
        } finally {
            process.destroyForcibly();
        }
    }
}
