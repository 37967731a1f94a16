package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The rules for calls that wait, where the clients' shared scenarios do not cover them. */
class WaitingTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String LOCKED = "409 {'type':'urn:coterie:problem:locked'}";
    private static final Versioned<String> SEEN = new Versioned<>("k", Optional.of("v"), "seen");

    @AutoClose private final MockNode node = new MockNode();

    @AutoClose
    private final Coterie client = node.builder().attempts(1).timeout(Duration.ofDays(1)).build();

    WaitingTest() throws IOException {
        node.documents.put("/v1/locks/l", "{'token':7,'owner':'ann'}");
    }

    @Test
    void aFeedFailsWithTheLastErrorAndRespectsRetryAfter() {
        node.status = 429;
        node.headers.put("Retry-After", "30");
        ChangeOptions options = ChangeOptions.DEFAULT.waiting(Duration.ofMillis(300));
        assertThatThrownBy(client.maps("b").changes("c", options)::join)
                .hasMessageContaining("429");
        assertThat(node.received).hasSize(1);
    }

    @Test
    void aRetryWaitsOnlyForTheTimeThatIsLeft() {
        node.respondWith("503");
        try (Coterie retrying = node.builder().build().withTimeout(HOUR)) {
            retrying.maps("b")
                    .changes("c", ChangeOptions.DEFAULT.waiting(Duration.ofMillis(10)))
                    .join();
        }
        assertThat(node.received)
                .last()
                .matches(poll -> poll.target().getQuery().endsWith("wait=0ms"));
    }

    @Test
    void aWrongRegionEndsAWatch() {
        try (Coterie misplaced = node.builder().region("eats").build()) {
            assertThatThrownBy(misplaced.strongBucket("b", Codec.TEXT).watch(SEEN)::join)
                    .hasMessageContaining("'eats'");
        }
    }

    @Test
    void aRejectedCertificateIsPermanentButABrokenHandshakeIsNot() {
        Exception handshake = new SSLHandshakeException("Remote host terminated the handshake");
        assertThat(CoterieException.unreachable("", handshake, false).isTransient()).isTrue();
        handshake.initCause(new CertificateException());
        assertThat(CoterieException.unreachable("", handshake, false).isTransient()).isFalse();
    }

    @Test
    void aLeaseIsNeverReleasedByAnOwnerNameThatOthersMayShare() {
        node.respondWith("drop", LOCKED);
        try (Lock lock = client.lock("l").owner("ann").ttl(HOUR).waitUpTo(HOUR).acquire().join()) {
            assertThat(lock.token()).isEqualTo(7);
            assertThat(node.received)
                    .hasSize(3)
                    .allMatch(request -> request.line().startsWith("POST"));
        }
    }

    @Test
    void aCancelledRequestOfANamedOwnerReleasesItsToken() throws InterruptedException {
        node.holds = line -> true;
        client.lock("l", "ann", HOUR).cancel(false);
        node.resumed.complete(null);
        node.awaitCount("DELETE", 1);
    }

    @Test
    void theRenewalAfterALongWaitIsRetriedAndALostLeaseIsAcquiredAgain() {
        node.holds = line -> true;
        node.respondWith("200 {'token':1}", "503", LOCKED, "403");
        var acquired = client.lock("l").ttl(Duration.ofSeconds(1)).waitUpTo(HOUR).acquire();
        // The grant arrives when its first renewal is due.
        var _ = node.resumed.completeOnTimeout(null, 400, TimeUnit.MILLISECONDS);
        assertThatThrownBy(acquired::join).hasMessageContaining("403");
        assertThat(node.received)
                .extracting(request -> request.line().split(" ", -1)[0])
                .containsExactly("POST", "PUT", "PUT", "POST");
    }

    @Test
    void anInterruptedHolderStillReleasesItsLock() throws InterruptedException {
        Lock lock = client.lock("l").ttl(HOUR).acquire().join();
        node.holds = line -> true;
        Thread.currentThread().interrupt();
        assertThatThrownBy(lock::close).hasMessageContaining("interrupted");
        assertThat(Thread.interrupted()).isTrue();
        node.awaitCount("DELETE", 1);
    }
}
