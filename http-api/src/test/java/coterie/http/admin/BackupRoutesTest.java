package coterie.http.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.await.Await;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The steps of a cluster backup on one node. */
class BackupRoutesTest {

    private static final String PREFER = BackupRoutes.PREFER_HEADER + ": true";

    @AutoClose private final ApiServer api = new ApiServer(3);

    private RawClient.Response post(String idAndStep) {
        return api.request("POST", "/v1/node/backups/" + idAndStep);
    }

    private void succeed(String... idsAndSteps) {
        for (String idAndStep : idsAndSteps) {
            assertThat(post(idAndStep).json().path("epoch").asInt()).as(idAndStep).isEqualTo(7);
        }
    }

    private void assertNextSteps(String... expected) throws InterruptedException {
        for (String step : expected) {
            assertThat(Await.next(api.backupSteps)).isEqualTo(step);
        }
    }

    @Test
    void eachStepIsAcceptedOnlyOnceAndInItsTurn() throws InterruptedException {
        assertThat(post("a/pause").status()).isEqualTo(409);
        succeed("a/prepare");
        assertThat(post("a/prepare").status()).isEqualTo(409);
        assertThat(post("a/resume").status()).isEqualTo(409);
        assertThat(post("b/pause").status()).isEqualTo(409);
        assertThat(api.request("GET", "/v1/node/backups/a").status()).isEqualTo(409);
        succeed("a/pause", "a/resume");
        assertThat(post("a/pause").status()).isEqualTo(409);

        assertThat(api.request("GET", "/v1/node/backups/a").status()).isEqualTo(200);

        assertNextSteps("a pause", "a resume", "a close");
        assertThat(post("a/pause").status()).isEqualTo(409);
    }

    @Test
    void snapshotOfAPauseThatEndedByItselfCannotBeDownloaded() throws InterruptedException {
        succeed("late/prepare", "late/pause");

        RawClient.Response response = post("late/resume");

        assertThat(response.status()).isEqualTo(409);
        assertThat(api.request("GET", "/v1/node/backups/late").status()).isEqualTo(409);
        assertNextSteps("late pause", "late close");
    }

    @Test
    void snapshotIsReleasedIfNobodyResumes() throws InterruptedException {
        succeed("a/prepare", "a/pause");

        assertNextSteps("a pause", "a close");
        assertThat(post("a/resume").status()).isEqualTo(409);
    }

    @Test
    void waitingAttemptIsReleasedForANewOneOnRequestOrForTheNode() throws InterruptedException {
        succeed("a/prepare", "b/prepare");
        assertThat(api.request("GET", "/v1/node/backup").status()).isEqualTo(409);
        assertThat(api.request("DELETE", "/v1/node/backups/a").status()).isEqualTo(204);
        succeed("b/pause");
        assertThat(api.request("DELETE", "/v1/node/backups/b").status()).isEqualTo(204);
        succeed("blocking/prepare");

        assertNextSteps("a close", "b pause", "b close", "blocking close");
    }

    private RawClient.Response failureOf(String id) {
        return api.request("GET", "/v1/node/backups/" + id + "/failure");
    }

    @Test
    void abortedAttemptNamesItsCauseAndAPreferredOneContinues() {
        succeed("blocking/prepare");
        Await.until("the attempt has failed", () -> failureOf("blocking").status() == 200);

        assertThat(post("blocking/pause").text()).contains("aborted: the disk is full");
        assertThat(failureOf("other").status()).isEqualTo(404);

        assertThat(api.request("POST", "/v1/node/backups/blocking-2/prepare", PREFER).status())
                .isEqualTo(200);
        succeed("blocking-2/pause", "blocking-2/resume");
        RawClient.Response download = api.request("GET", "/v1/node/backups/blocking-2");
        assertThat(download.status()).isEqualTo(200);
        assertThat(download.header(BackupRoutes.ID_HEADER)).isEqualTo("blocking-2");
    }

    @Test
    void clientOfADownloadThatWasCutOffCanAskForTheCause() throws Exception {
        CompletableFuture<Boolean> hasHeaders = new CompletableFuture<>();
        api.duringBackup = hasHeaders::join;
        api.backupAbortCause = "the disk is full";
        URI uri = URI.create("http://127.0.0.1:" + api.port() + "/v1/node/backup");
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<InputStream> response =
                    client.send(
                            HttpRequest.newBuilder(uri)
                                    .version(HttpClient.Version.HTTP_1_1)
                                    .build(),
                            HttpResponse.BodyHandlers.ofInputStream());
            hasHeaders.complete(true);

            assertThatIOException().isThrownBy(response.body()::readAllBytes);
            String id = response.headers().firstValue(BackupRoutes.ID_HEADER).orElseThrow();
            assertThat(failureOf(id).json().path("reason").asString())
                    .isEqualTo("the backup was aborted: the disk is full");
        }
        assertThat(api.request("GET", "/v1/node/backup", PREFER).status()).isEqualTo(200);
    }

    @Test
    void invalidPreferenceIsRejectedByName() {
        RawClient.Response response =
                api.request("GET", "/v1/node/backup", BackupRoutes.PREFER_HEADER + ": yes");

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains("Coterie-Prefer-Backup", "'yes'", "true or false");
    }

    @Test
    void downloadIsNotCancelledByANewAttempt() {
        List<Integer> statuses = new CopyOnWriteArrayList<>();
        api.duringBackup = () -> statuses.add(post("b/prepare").status());
        succeed("a/prepare", "a/pause", "a/resume");

        assertThat(api.request("GET", "/v1/node/backups/a").status()).isEqualTo(200);

        assertThat(statuses).containsExactly(409);
        succeed("b/prepare");
    }

    @Test
    void completionIsAcceptedWithoutAnAttemptBecauseTheNodeMayHaveRestarted() {
        assertThat(api.request("POST", "/v1/node/backup/completed").status()).isEqualTo(204);
    }

    @Test
    void invalidIdIsRejectedByName() {
        RawClient.Response response = post("a_b/prepare");

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains("'a_b'", "64");
    }
}
