package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.Command;
import coterie.http.ApiServer;
import coterie.http.FakeStore;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requesting session consistency, and the options that conflict with it. */
class SessionRoutesTest {

    private static final String KEY_PATH = "/v1/kv/b/k";
    private static final String SESSION = "Coterie-Consistency: session";

    @AutoClose private final ApiServer api = new ApiServer(3);

    @ParameterizedTest
    @ValueSource(strings = {SESSION, "Coterie-Session: anything"})
    void eitherHeaderRequestsSessionConsistency(String header) {
        assertThat(api.put(KEY_PATH, "x", header, "Coterie-W: all").header("Coterie-Session"))
                .isEqualTo("1");
        assertThat(api.request("GET", KEY_PATH, header, "Coterie-Quorum: strict").text())
                .isEqualTo("x");

        assertThat(api.store.puts.getLast().options().kind()).isEqualTo(Quorum.Kind.SESSION);
        assertThat(api.store.gets.getLast().kind()).isEqualTo(Quorum.Kind.SESSION);
        assertThat(api.request("GET", KEY_PATH).header("Coterie-Session")).isNull();
    }

    @Test
    void optionsThatWeakenSessionAreRejected() {
        assertProblem(
                api.put(KEY_PATH, "x", SESSION, "Coterie-W: one"),
                400,
                "invalid-quorum",
                "Coterie-W is 1",
                "at least 2");
        for (String header : List.of("Coterie-R: 1", "Coterie-N: 3", "Coterie-Quorum: sloppy")) {
            assertProblem(
                    api.request("GET", KEY_PATH, SESSION, header),
                    400,
                    "invalid-quorum",
                    header.substring(0, header.indexOf(':')));
        }
        assertProblem(
                api.request("GET", KEY_PATH + "?replica=n1", SESSION),
                400,
                "bad-request",
                "?replica=");
        assertProblem(api.request("GET", "/v1/kv/b", SESSION), 400, "bad-request", "a listing");
        assertProblem(
                api.request("GET", KEY_PATH, "Coterie-Session: 1", "Coterie-Consistency: eventual"),
                400,
                "bad-request",
                "with Coterie-Session");
    }

    @Test
    void sessionWithoutMajorityFailsWithAdvice() {
        for (Failure failure :
                List.of(
                        new Failure.NoLease(FakeStore.N1),
                        new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.NOTHING_DONE))) {
            api.store.nextRead = failure;
            assertProblem(
                    api.request("GET", KEY_PATH, SESSION), 503, "quorum-not-met", "retry without");
        }
    }

    @Test
    void bucketReportsPreviousReplicaCountsUntilTheyAreExplicitlyCleared() {
        String bucket = "/v1/buckets/b";
        // Raises the cluster version to 0.2, which records a bucket's previous replica counts.
        api.store.propose(new Command.SetStrongCopies(3), 1, _ -> {});
        api.put(bucket, "{\"n\":5}");
        api.put(bucket, "{\"n\":2}");
        assertThat(api.request("GET", bucket).header("Coterie-Earlier-N")).isEqualTo("3, 5");

        assertProblem(
                api.put(bucket + "?forget=all", "{}"), 400, "bad-request", "'all'", "earlier-n");
        api.put(bucket + "?forget=earlier-n", "{\"n\":2}");

        assertThat(api.request("GET", bucket).header("Coterie-Earlier-N")).isNull();
    }
}
