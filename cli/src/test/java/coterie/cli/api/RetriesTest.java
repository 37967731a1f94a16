package coterie.cli.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.environment.Backoff;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests which failures are waited out, and for how long. */
class RetriesTest {

    private final Retries retries = new Retries(new Backoff(1, 1));

    private static ProblemException problem(int status, String fields) {
        String document = "{\"type\":\"urn:coterie:problem:some\"" + fields + "}";
        return ProblemException.of(
                new ApiClient.ApiResponse(
                        status, document.getBytes(StandardCharsets.UTF_8), _ -> null));
    }

    private int attemptsOf(String method, RuntimeException failure) {
        AtomicInteger attempts = new AtomicInteger();
        assertThatThrownBy(() ->
                        retries.resend(
                                method,
                                "/v1/kv/b/k",
                                Map.of(),
                                _ -> {
                                    attempts.incrementAndGet();
                                    throw failure;
                                }))
                .isSameAs(failure);
        return attempts.get();
    }

    @Test
    void overloadIsNotFinalWhileOtherStepsSucceed() {
        AtomicInteger attempts = new AtomicInteger();
        Retries.Step<Boolean, RuntimeException> rejected =
                () -> {
                    if (attempts.incrementAndGet() <= 2 * Retries.MAX_ATTEMPTS) {
                        var _ = retries.run(() -> true, "", _ -> true);
                    }
                    throw problem(429, "");
                };

        assertThatThrownBy(() -> retries.run(rejected, "", _ -> true))
                .isInstanceOf(ProblemException.class);
        assertThat(attempts).hasValue(2 * Retries.MAX_ATTEMPTS + 1);
    }

    @Test
    void afterOneStepHasFailedTheOthersDoNotWait() {
        assertThat(attemptsOf("PUT", problem(503, ""))).isEqualTo(Retries.MAX_ATTEMPTS);
        assertThat(attemptsOf("PUT", problem(503, ""))).isOne();
    }

    @Test
    void failuresThatWaitingCannotFixAreFinal() {
        assertThat(attemptsOf("PUT", problem(400, ""))).isOne();
        assertThat(attemptsOf("GET", problem(503, ",\"replicas\":{\"n1\":\"data-lost\"}"))).isOne();
    }

    @Test
    void anUnreachableNodeIsAwaitedOnlyIfItHasResponded() {
        UnreachableException failure = new UnreachableException("refused", new IOException());

        assertThat(attemptsOf("GET", failure)).isOne();
        retries.onResponse();
        assertThat(attemptsOf("GET", failure)).isEqualTo(Retries.MAX_ATTEMPTS);
    }

    @Test
    void aMapUpdateWithoutARequestIdIsResentOnlyIfNothingWasDone() {
        assertThat(attemptsOf("POST", problem(503, ""))).isOne();
        assertThat(attemptsOf("POST", problem(429, ""))).isEqualTo(Retries.MAX_ATTEMPTS);
    }
}
