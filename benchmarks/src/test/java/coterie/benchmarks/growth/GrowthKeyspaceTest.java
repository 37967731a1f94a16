package coterie.benchmarks.growth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.benchmarks.growth.GrowthPoint.BucketContents;
import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.PreloadOrder;
import coterie.benchmarks.load.PreloadWorkload;
import coterie.benchmarks.load.ServerResponse;
import coterie.benchmarks.load.Workload;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class GrowthKeyspaceTest {

    @Test
    void preloadWritesKeyWithoutContextOncePerSibling() {
        PreloadWorkload preload = preloadOf(new GrowthKeyspace(new BucketContents(1, 2, 10)));
        Workload client = preload.forClient();
        for (int sibling = 1; sibling <= 2; sibling++) {
            ClientOperation write = next(client);
            assertThat(write).isEqualTo(ClientOperation.write(0, null));
            client.onResponse(write, writeResponse("c" + sibling));
        }
        assertThat(client.next()).isNull();
        assertThat(preload.loadedKeys()).isEqualTo(1);
    }

    @Test
    void preloadReplacesAllSiblingsAfterFailedWrite() {
        Workload client = preloadOf(new GrowthKeyspace(new BucketContents(1, 2, 10))).forClient();
        client.onResponse(next(client), writeResponse("c1"));
        client.onFailure(next(client));
        assertThat(next(client)).isEqualTo(ClientOperation.read(0));
        client.onResponse(next(client), new ServerResponse(300, 99, "both", null));
        assertThat(next(client)).isEqualTo(ClientOperation.write(0, "both"));
        client.onResponse(next(client), writeResponse("c2"));
        assertThat(next(client)).isEqualTo(ClientOperation.write(0, null));
        client.onResponse(next(client), writeResponse("c3"));
        assertThat(client.next()).isNull();
    }

    @Test
    void preloadSkipsKeyAfterMaxAttempts() {
        PreloadWorkload preload = preloadOf(new GrowthKeyspace(new BucketContents(1, 1, 10)));
        Workload client = preload.forClient();
        int attempts = 0;
        for (ClientOperation next = client.next(); next != null; next = client.next()) {
            client.onResponse(next, new ServerResponse(503, 0, null, "not-ready"));
            attempts++;
        }
        assertThat(attempts).isEqualTo(PreloadWorkload.MAX_ATTEMPTS);
        assertThat(preload.failedKeys()).isEqualTo(1);
    }

    @Test
    void noTwoClientsWriteTheSameKeyAndEachUsesItsOwnLastContext() {
        GrowthKeyspace keyspace = new GrowthKeyspace(new BucketContents(5, 1, 10));
        Set<Integer> allKeys = new HashSet<>();
        for (int clientIndex = 0; clientIndex < 2; clientIndex++) {
            Set<Integer> clientKeys = new HashSet<>();
            Workload client =
                    keyspace.writeWorkload(clientIndex, 2, new SplittableRandom(clientIndex));
            for (int i = 0; i < 100; i++) {
                ClientOperation write = next(client);
                boolean isFirstWrite = clientKeys.add(write.key());
                assertThat(write.context())
                        .isEqualTo(isFirstWrite ? null : "context-" + write.key());
                client.onResponse(write, writeResponse("context-" + write.key()));
            }
            clientKeys.forEach(key -> assertThat(allKeys.add(key)).isTrue());
        }
        assertThat(allKeys).hasSize(5);
    }

    @Test
    void firstWriteUsesContextFromPreload() {
        GrowthKeyspace keyspace = new GrowthKeyspace(new BucketContents(1, 1, 10));
        Workload client = preloadOf(keyspace).forClient();
        client.onResponse(next(client), writeResponse("loaded"));
        Workload writer = keyspace.writeWorkload(0, 1, new SplittableRandom(1));
        assertThat(next(writer)).isEqualTo(ClientOperation.write(0, "loaded"));
    }

    @Test
    void writesUseEvenlySpacedSubsetOfLargeKeyspace() {
        GrowthKeyspace keyspace =
                new GrowthKeyspace(new BucketContents(10 * GrowthKeyspace.MAX_WRITTEN_KEYS, 1, 10));
        Workload client = keyspace.writeWorkload(0, 1, new SplittableRandom(1));
        for (int i = 0; i < 100; i++) {
            assertThat(next(client).key() % 10).isZero();
        }
    }

    @Test
    void cacheWarmingScanReadsEveryThirdKeyInStorageOrder() {
        PreloadOrder order = new PreloadOrder("b", 10, 64);
        Workload scan = new GrowthKeyspace(new BucketContents(10, 1, 10)).cacheWarmingScan(order);
        for (int position = 0; position < 10; position += 3) {
            assertThat(scan.next()).isEqualTo(ClientOperation.read(order.keyAt(position)));
        }
        assertThat(scan.next()).isNull();
    }

    @Test
    void writeWorkloadRejectsMoreClientsThanKeys() {
        GrowthKeyspace keyspace = new GrowthKeyspace(new BucketContents(3, 1, 10));
        assertThatThrownBy(() -> keyspace.writeWorkload(0, 4, new SplittableRandom(1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("4 clients");
    }

    private static ClientOperation next(Workload client) {
        return Objects.requireNonNull(client.next());
    }

    private static PreloadWorkload preloadOf(GrowthKeyspace keyspace) {
        return keyspace.preloadWorkload(new PreloadOrder("b", 1, 64));
    }

    private static ServerResponse writeResponse(@Nullable String context) {
        return new ServerResponse(204, 0, context, null);
    }
}
