package coterie.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.metadata.HostPort;
import coterie.ring.await.Await;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NameLookupTest {

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private final List<String> resolvedNames = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> slowLookupGate = new CompletableFuture<>();
    private final NameLookup lookup = new NameLookup(this::fakeResolve);

    private InetAddress fakeResolve(String name) throws UnknownHostException {
        resolvedNames.add(name);
        if (name.equals("slow.test")) {
            Await.result(slowLookupGate);
        } else if (name.equals("unknown.test")) {
            throw new UnknownHostException(name);
        }
        return InetAddress.ofLiteral("127.0.0.7");
    }

    private Future<HostPort> resolve(String endpoint) {
        return lookup.resolve(HostPort.parse(endpoint), context);
    }

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void requestsForASlowNameShareOneLookupAndDelayNoOtherName() {
        Future<HostPort> first = resolve("slow.test:1");
        Future<HostPort> second = resolve("slow.test:2");
        assertThat(resolve("fast.test:3").await()).hasToString("127.0.0.7:3");
        assertThat(first.isComplete()).isFalse();

        slowLookupGate.complete(true);

        assertThat(first.await()).hasToString("127.0.0.7:1");
        assertThat(second.await()).hasToString("127.0.0.7:2");
        assertThat(resolvedNames).containsExactlyInAnyOrder("slow.test", "fast.test");
    }

    @Test
    void neitherResultsNorFailuresAreCached() {
        for (int i = 0; i < 2; i++) {
            resolve("fast.test:1").await();
            assertThatThrownBy(() -> resolve("unknown.test:1").await()).hasMessage("unknown.test");
        }
        assertThat(resolvedNames).hasSize(4);
    }

    @Test
    void ipAddressNeedsNoLookup() {
        for (String endpoint : List.of("127.0.0.1:1", "[::1]:1", "[fe80::1%lo]:1")) {
            assertThat(resolve(endpoint).await()).hasToString(endpoint);
        }
        assertThat(resolvedNames).isEmpty();
    }
}
