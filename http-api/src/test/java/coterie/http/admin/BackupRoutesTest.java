package coterie.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.await.Await;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The steps of a cluster backup on one node. */
class BackupRoutesTest {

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
    void theRoleBackupWaitsForTheUpgrade() {
        api.store.startAt(ClusterVersion.V0_4);
        RawClient.Response response = api.put("/v1/tokens/job", "{\"roles\":[\"backup\"]}");

        assertThat(response.status()).isEqualTo(503);
        assertThat(response.text()).contains("the role backup");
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
