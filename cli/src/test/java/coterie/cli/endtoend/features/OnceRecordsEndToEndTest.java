package coterie.cli.endtoend.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The records of {@code once} belong to their caller. The requests are those of the clients. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
class OnceRecordsEndToEndTest {

    private static final String RECORDS = "/v1/strong/coterie-once";

    private EmbeddedCluster cluster;
    private ApiClient admin;
    private ApiClient payroll;
    private ApiClient shop;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new EmbeddedCluster(directory, 3, new SettingSources()).awaitClusterId();
        admin = cluster.api(0);
        admin = token("ops", "\"admin\"");
        payroll = token("payroll", "\"write:payroll\"");
        shop = token("shop", "\"write:shop\",\"write:coterie-once\"");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private ApiClient token(String name, String roles) {
        return callerOf(send(admin, "PUT", "/v1/tokens/" + name, "{\"roles\":[" + roles + "]}"));
    }

    private ApiClient callerOf(ApiClient.ApiResponse created) {
        return cluster.api(0)
                .withHeader(
                        "Authorization",
                        "Bearer " + created.requireSuccess().json().path("token").asString());
    }

    private static ApiClient.ApiResponse send(
            ApiClient caller, String method, String target, String body) {
        return caller.request(method, target, Map.of(), body.getBytes(UTF_8));
    }

    private static String recordKey(int number) {
        return String.format(Locale.ROOT, "%064x", number);
    }

    private static ApiClient.ApiResponse update(
            ApiClient caller, String bucket, int record, String value) {
        return send(
                caller,
                "PUT",
                "/v1/transactions/" + UUID.randomUUID(),
                ("{\"keys\":[{\"bucket\":\"coterie-once\",\"key\":\"%s\",\"ifAbsent\":true,"
                                + "\"text\":\"%s\",\"ttl\":\"1d\"},"
                                + "{\"bucket\":\"%s\",\"key\":\"k%s\",\"text\":\"%2$s\"}]}")
                        .formatted(recordKey(record), value, bucket, record));
    }

    private static String read(ApiClient caller, int record) {
        ApiClient.ApiResponse response = caller.get(RECORDS + "/" + recordKey(record));
        return response.status() == 200
                ? new String(response.body(), UTF_8)
                : "" + response.status();
    }

    @Test
    void callersNeitherSeeNorBlockEachOthersRecords() {
        update(payroll, "payroll", 1, "salary").requireSuccess();

        assertThat(read(shop, 1)).isEqualTo("404");
        update(shop, "shop", 1, "cart").requireSuccess();
        assertThat(read(payroll, 1)).isEqualTo("salary");
        assertThat(read(shop, 1)).isEqualTo("cart");
        assertThat(new String(update(payroll, "payroll", 1, "again").body(), UTF_8))
                .contains("'coterie-once/" + recordKey(1));
        assertThat(shop.get(RECORDS).status()).isEqualTo(403);
        assertThat(shop.get("/v1/changes/coterie-once?strong=true").status()).isEqualTo(403);
        assertThat(shop.get(RECORDS + "/payroll/" + recordKey(1)).status()).isEqualTo(403);
        assertThat(send(shop, "DELETE", RECORDS + "/payroll/" + recordKey(1), "").status())
                .isEqualTo(403);
        assertThat(
                        send(
                                        shop,
                                        "POST",
                                        "/v1/snapshot",
                                        "{\"keys\":[{\"bucket\":\"coterie-once\",\"key\":\"payroll/"
                                                + recordKey(1)
                                                + "\"}]}")
                                .status())
                .isEqualTo(403);
    }

    @Test
    void tokenThatCanOnlyReadCreatesNoRecord() {
        ApiClient reader = token("reader", "\"read\"");

        assertThat(
                        send(
                                        reader,
                                        "PUT",
                                        "/v1/transactions/t",
                                        "{\"keys\":[{\"bucket\":\"coterie-once\",\"key\":\""
                                                + recordKey(2)
                                                + "\",\"json\":1}]}")
                                .status())
                .isEqualTo(403);
    }

    @Test
    void rotatedTokenKeepsItsRecords() {
        update(token("billing", "\"write:billing\""), "billing", 3, "invoice").requireSuccess();

        assertThat(read(callerOf(send(admin, "POST", "/v1/tokens/billing/rotate", "")), 3))
                .isEqualTo("invoice");
    }

    @Test
    void copyOutlivesAChangeOfItsKeyButNotADelete() {
        update(payroll, "payroll", 4, "secret").requireSuccess();
        send(payroll, "PUT", "/v1/strong/payroll/k4", "changed").requireSuccess();
        assertThat(read(payroll, 4)).isEqualTo("secret");

        send(payroll, "DELETE", "/v1/strong/payroll/k4", "").requireSuccess();
        send(payroll, "PUT", "/v1/strong/payroll/k4", "recreated").requireSuccess();

        assertThat(payroll.get(RECORDS + "/" + recordKey(4)).contentType())
                .isEqualTo("application/vnd.coterie.erased");
        assertThat(
                        new String(
                                admin.get(RECORDS + "/payroll/" + recordKey(4))
                                        .requireSuccess()
                                        .body(),
                                UTF_8))
                .doesNotContain("secret");
        assertThat(update(payroll, "payroll", 4, "secret").status()).isEqualTo(412);
    }

    @Test
    void sharedRecordOfTheLastReleaseIsSeenOnlyWithItsRole() {
        send(admin, "PUT", RECORDS + "/" + recordKey(5), "old").requireSuccess();

        assertThat(read(shop, 5)).isEqualTo("old");
        assertThat(read(payroll, 5)).isEqualTo("404");
    }

    @Test
    void recordTakesNoFencingToken() {
        String token =
                send(payroll, "POST", "/v1/locks/payroll", "{\"owner\":\"a\"}")
                        .json()
                        .path("token")
                        .asString();
        update(payroll.withHeader("Coterie-Fence", "payroll=" + token), "payroll", 6, "v")
                .requireSuccess();
        String other =
                send(admin, "POST", "/v1/locks/other", "{\"owner\":\"a\"}")
                        .json()
                        .path("token")
                        .asString();
        ApiClient otherHolder = admin.withHeader("Coterie-Fence", "other=" + other);

        assertThat(otherHolder.get("/v1/strong/payroll/k6").status()).isEqualTo(409);
        assertThat(otherHolder.get(RECORDS + "/payroll/" + recordKey(6)).status()).isEqualTo(200);
    }
}
