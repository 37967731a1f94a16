package coterie.http.admin;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Losses;
import coterie.cluster.status.ReadCheckCount;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.http.ReadCheckCounts;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.await.Await;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Any role may fetch the reports, but they name only the buckets that the caller may read. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReportAccessTest {
    private static final List<String> BUCKETS = List.of("carts", "payroll");

    @AutoClose private final ApiServer api = new ApiServer(3);
    private final String admin;
    private final String reader;

    ReportAccessTest() {
        admin = createToken("root", "admin");
        reader = createToken("shop", "read:carts", admin);
        for (String bucket : BUCKETS) {
            // The change of w pauses the checks, and outdates those with the earlier w.
            api.store.commit(
                    new Command.SetBucket(
                            bucket,
                            new BucketProperties(
                                    3,
                                    ReplicaCount.Symbolic.ONE,
                                    ReplicaCount.Symbolic.ALL,
                                    Quorum.Kind.STRICT,
                                    BucketProperties.Conflict.SIBLINGS)));
            api.put("/v1/kv/" + bucket + "/k", "v", admin);
        }
        api.repair.readChecks =
                BUCKETS.stream()
                        .flatMap(bucket -> Stream.of(readChecks(bucket, 2), readChecks(bucket, 3)))
                        .toList();
        List<String> keys = List.of("carts/k", "payroll/k");
        api.repair.scrub =
                new ScrubStatus(false, 1, 4, 4, 0, 1, true, new Losses(4, keys, keys, List.of()));
    }

    private static ReadCheckCount readChecks(String bucket, int w) {
        return ReadCheckCounts.of(new ReadCheckCount.Setting(bucket, 3, w, 1, false), 9, 0, 0, 1);
    }

    private String createToken(String name, String role, String... authorization) {
        RawClient.Response response =
                api.put("/v1/tokens/" + name, "{\"roles\":[\"" + role + "\"]}", authorization);
        return "Authorization: Bearer " + response.json().required("token").asString();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/v1/buckets",
                "/v1/cluster/usage",
                "/v1/cluster/staleness",
                "/v1/cluster/availability",
                "/v1/cluster/availability?without=n2",
                "/v1/node",
                "/v1/node/scrub"
            })
    void reportLeavesOutOtherBuckets(String path) {
        Await.until(
                "an admin sees both buckets",
                () -> api.request("GET", path, admin).text().contains("payroll"));

        assertThat(api.request("GET", path, reader).text())
                .contains("carts")
                .doesNotContain("payroll");
    }

    @Test
    void adviceForABucketNeedsTheRoleRead() {
        assertThat(api.request("GET", "/v1/advice?bucket=carts", reader).status()).isEqualTo(200);
        assertProblem(
                api.request("GET", "/v1/advice?bucket=payroll", reader),
                403,
                "forbidden",
                "'payroll'");
    }

    @Test
    void adviceComparesOnlyWithTheBucketsThatTheCallerMayRead() {
        String stranger = createToken("stranger", "read:other", admin);

        assertThat(warning(admin)).contains("the current N=3 R=1 W=3");
        assertThat(warning(stranger)).isEmpty();
    }

    /** This goal needs R = 1 and W = 2, which has no drawback against the default quorums. */
    private String warning(String token) {
        return api.request("GET", "/v1/advice?fresh=55&reads=99", token)
                .json()
                .path("warning")
                .asString("");
    }
}
