package coterie.replication.transport;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.membership.metadata.HostPort;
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
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class NameLookupTest {

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private final List<String> asked = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> slowEnds = new CompletableFuture<>();
    private final NameLookup lookup = new NameLookup(this::fake);

    private InetAddress fake(String name) throws UnknownHostException {
        asked.add(name);
        if (name.equals("slow.test")) {
            slowEnds.orTimeout(20, SECONDS).join();
        } else if (name.equals("unknown.test")) {
            throw new UnknownHostException(name);
        }
        return InetAddress.ofLiteral("127.0.0.7");
    }

    private Future<HostPort> resolve(String place) {
        return lookup.resolve(HostPort.parse(place), context);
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

        slowEnds.complete(true);

        assertThat(first.await()).hasToString("127.0.0.7:1");
        assertThat(second.await()).hasToString("127.0.0.7:2");
        assertThat(asked).containsExactlyInAnyOrder("slow.test", "fast.test");
    }

    @Test
    void neitherAnAddressNorAFailureIsRemembered() {
        for (int i = 0; i < 2; i++) {
            resolve("fast.test:1").await();
            assertThatThrownBy(() -> resolve("unknown.test:1").await()).hasMessage("unknown.test");
        }
        assertThat(asked).hasSize(4);
    }

    @Test
    void anAddressNeedsNoLookup() {
        for (String place : List.of("127.0.0.1:1", "[::1]:1", "[fe80::1%lo]:1")) {
            assertThat(resolve(place).await()).hasToString(place);
        }
        assertThat(asked).isEmpty();
    }
}
