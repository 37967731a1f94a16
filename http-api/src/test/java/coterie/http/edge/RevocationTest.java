package coterie.http.edge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.security.AccessTokens;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests whose caller loses access while they are in progress. */
class RevocationTest {
    private static final String ADMIN_TOKEN = AccessTokens.create("ops");
    private static final String APP_TOKEN = AccessTokens.create("app");
    private static final Command ADD_ADMIN =
            addCredential("ops", AccessTokens.hash(ADMIN_TOKEN), "admin");
    private static final Command ADD_APP =
            addCredential("app", AccessTokens.hash(APP_TOKEN), "admin");
    private static final String ADMIN_HEADER = "Authorization: Bearer " + ADMIN_TOKEN;
    private static final String APP_HEADER = "Authorization: Bearer " + APP_TOKEN + "\r\n";

    private final FakeStrongKeys strong = new FakeStrongKeys();
    @AutoClose private final ApiServer api = new ApiServer(3, strong);
    @AutoClose private final RawClient client = api.client();

    enum AccessLoss {
        TOKEN_REVOKED,
        ACCESS_CONTROL_TURNED_ON,
        ROLE_NARROWED
    }

    private static Command addCredential(String name, String hash, String role) {
        return new Command.AddCredential(new Credential(name, hash, List.of(Grant.parse(role))));
    }

    private void sendHeaders(AccessLoss loss, String request, String headers) {
        if (loss == AccessLoss.TOKEN_REVOKED) {
            api.store.commit(ADD_APP);
        }
        client.send(
                request
                        + " HTTP/1.1\r\nHost: localhost\r\n"
                        + (loss == AccessLoss.TOKEN_REVOKED ? APP_HEADER : "")
                        + headers
                        + "\r\n");
    }

    private void post(AccessLoss loss, String path, String type, String body) {
        sendHeaders(
                loss,
                "POST " + path,
                "Content-Type: " + type + "\r\nContent-Length: " + body.length() + "\r\n");
        client.send(body);
    }

    private void removeAccess(AccessLoss loss) {
        api.store.commit(ADD_ADMIN);
        switch (loss) {
            case TOKEN_REVOKED -> api.store.commit(new Command.RevokeCredential("app"));
            case ROLE_NARROWED ->
                    api.store.commit(addCredential(Credential.ANONYMOUS, "", "write:other"));
            case ACCESS_CONTROL_TURNED_ON -> {}
        }
    }

    @ParameterizedTest
    @CsvSource({"TOKEN_REVOKED, kv", "ACCESS_CONTROL_TURNED_ON, strong", "ROLE_NARROWED, kv"})
    void revokedWatchReturns401WithoutEntityTag(AccessLoss loss, String keySpace)
            throws InterruptedException {
        String key = "/v1/" + keySpace + "/b/k";
        sendHeaders(loss, "GET " + key + "?wait=50s", "");
        Runnable signal = api.feeds.watchListeners.take();
        removeAccess(loss);
        api.put(key, "secret", ADMIN_HEADER);
        signal.run();
        RawClient.Response response = client.receive();
        assertThat(response.status()).isEqualTo(401);
        assertThat(response.header("ETag")).isNull();
    }

    @Test
    void watchContinuesWhenAnotherTokenIsAdded() throws InterruptedException {
        sendHeaders(AccessLoss.TOKEN_REVOKED, "GET /v1/kv/b/k?wait=50s", "");
        Runnable signal = api.feeds.watchListeners.take();
        api.store.commit(ADD_ADMIN);
        api.put("/v1/kv/b/k", "v", ADMIN_HEADER);
        signal.run();
        assertThat(client.receive().text()).isEqualTo("v");
    }

    @Test
    void readIsRejectedWhenTokenIsRevokedInFlight() throws InterruptedException {
        api.put("/v1/kv/b/k", "secret");
        api.store.holdsResponses = true;
        sendHeaders(AccessLoss.TOKEN_REVOKED, "GET /v1/kv/b/k", "");
        Runnable respond = api.store.heldResponses.take();
        removeAccess(AccessLoss.TOKEN_REVOKED);
        respond.run();
        assertThat(client.receive().status()).isEqualTo(401);
    }

    @Test
    void uploadIsNotStoredWhenTokenIsRevokedInFlight() {
        sendHeaders(
                AccessLoss.TOKEN_REVOKED,
                "PUT /v1/kv/b/k",
                "Expect: 100-continue\r\nContent-Length: 1\r\n");
        assertThat(client.receive().status()).isEqualTo(100);
        removeAccess(AccessLoss.TOKEN_REVOKED);
        assertThat(client.send("v").receive().status()).isEqualTo(401);
        assertThat(api.store.puts).isEmpty();
    }

    @Test
    void batchRejectsRemainingRequestsAfterAccessIsLost() throws InterruptedException {
        api.put("/v1/kv/b/k", "secret");
        api.store.holdsResponses = true;
        String line = "{\"op\":\"%s\",\"bucket\":\"b\",\"key\":\"k\"}\n";
        post(
                AccessLoss.ROLE_NARROWED,
                "/v1/batch",
                "application/x-ndjson",
                line.formatted("get") + line.formatted("delete"));
        Runnable respond = api.store.heldResponses.take();
        api.store.holdsResponses = false;
        removeAccess(AccessLoss.ROLE_NARROWED);
        respond.run();
        assertThat(client.receive().text().lines())
                .hasSize(2)
                .allMatch(result -> result.startsWith("{\"status\":401"));
        assertThat(api.store.puts).hasSize(1);
    }

    @Test
    void revokedLockWaiterDoesNotKeepTheLock() throws InterruptedException {
        String acquireBody = "{\"owner\":\"a\",\"ttl\":\"1h\",\"wait\":\"30s\"}";
        api.send("POST", "/v1/locks/l", acquireBody);
        int before = strong.requests.size();
        post(AccessLoss.ROLE_NARROWED, "/v1/locks/l", "application/json", acquireBody);
        strong.awaitRequests(before + 1);
        removeAccess(AccessLoss.ROLE_NARROWED);
        api.request("DELETE", "/v1/locks/l?token=1", ADMIN_HEADER);
        assertThat(client.receive().status()).isEqualTo(401);
        assertThat(api.send("POST", "/v1/locks/l", acquireBody, ADMIN_HEADER).status())
                .isEqualTo(200);
    }

    @Test
    void backupIsAbortedWhenTokenIsRevoked() {
        api.duringBackup = () -> removeAccess(AccessLoss.TOKEN_REVOKED);
        sendHeaders(AccessLoss.TOKEN_REVOKED, "GET /v1/node/backup", "");
        assertThatThrownBy(client::receive)
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("ended");
    }

    @Test
    void prefixDeleteStopsWhenTokenIsRevoked() throws InterruptedException {
        int keyCount = Subrequests.MAX_OUTSTANDING_REQUESTS + 1;
        for (int i = 0; i < keyCount; i++) {
            api.store.storeLarge("b", "k" + i, 1);
        }
        api.store.holdsResponses = true;
        sendHeaders(
                AccessLoss.TOKEN_REVOKED,
                "DELETE /v1/kv/b?all=true",
                "Coterie-Timeout-Ms: 60000\r\n");
        List<Runnable> reads = new ArrayList<>();
        while (reads.size() < Subrequests.MAX_OUTSTANDING_REQUESTS) {
            reads.add(api.store.heldResponses.take());
        }
        api.store.holdsResponses = false;
        removeAccess(AccessLoss.TOKEN_REVOKED);
        reads.forEach(Runnable::run);
        RawClient.Response response = client.receive();
        assertThat(response.status()).isEqualTo(401);
        assertThat(response.json().path("deleted").asInt())
                .isEqualTo(Subrequests.MAX_OUTSTANDING_REQUESTS);
    }

    @Test
    void adminRequestIsAuditedWhenTokenIsRevokedInFlight() {
        sendHeaders(
                AccessLoss.TOKEN_REVOKED,
                "PUT /v1/buckets/b",
                "Expect: 100-continue\r\nContent-Length: 2\r\n");
        assertThat(client.receive().status()).isEqualTo(100);
        removeAccess(AccessLoss.TOKEN_REVOKED);
        RawClient.Response response = client.send("{}").receive();
        assertThat(response.status()).isEqualTo(401);
        assertThat(response.header("X-Request-Id")).as("the id in the audit log").isNotNull();
    }
}
