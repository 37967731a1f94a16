package coterie.http.keys;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.register.Version;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.HostCheck;
import coterie.http.keys.body.EventDocuments;
import coterie.ring.Key;
import coterie.security.AccessKeys;
import coterie.security.Secrets;
import coterie.storage.version.Content;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that large requests leave the event loop, by counting the bytes that it allocates. */
class LargeRequestTest {
    private static final int BYTES = 3 << 20;
    private static final String JSON = "Content-Type: application/json";
    private static final Key KEY = Key.of("b", new byte[] {'k'});

    private final StrongOutcome.Found found =
            new StrongOutcome.Found(new Version(1, 1), new Content("a/b", new byte[BYTES]));
    private final FeedOutcome.Event event = new FeedOutcome.Event(KEY, null, found);
    private final FakeStrongKeys strong = new FakeStrongKeys();

    @AutoClose
    private final ApiServer api =
            new ApiServer(
                    3,
                    strong,
                    ApiServer.limits(10L * BYTES),
                    new AccessPolicy(
                            Secrets.NONE,
                            new HostCheck(Set.of(), false),
                            false,
                            new AccessKeys(Secrets.NONE)));

    LargeRequestTest() {
        api.store.storeLarge("b", "k", BYTES);
    }

    /** Measures a second request, because the first loads classes. */
    private RawClient.Response sendWithin(long maxBytes, Supplier<RawClient.Response> request) {
        var _ = request.get();
        long before = api.eventLoopAllocatedBytes();
        RawClient.Response response = request.get();
        assertThat(api.eventLoopAllocatedBytes() - before).isLessThan(maxBytes);
        return response;
    }

    private void assertRenderedByWorker(Supplier<RawClient.Response> request) {
        assertThat(sendWithin(BYTES, request).json().findPath("base64").asString().length())
                .isEqualTo(BYTES / 3 * 4);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/v1/siblings/b/k",
                "/v1/siblings/b/k?wait=9s",
                "/v1/changes/b",
                "/v1/kv/c@?prefix=p/&values=true"
            })
    @Tag("ci")
    void aWorkerRendersALargeRead(String target) {
        api.store.storeLarge("c@", "p/k", BYTES);
        api.feeds.outcome =
                new FeedOutcome.Events(
                        List.of(event),
                        new FeedCursor(1, 2, new TreeMap<>(), new TreeMap<>()),
                        true);
        assertRenderedByWorker(() -> api.request("GET", target));
    }

    @Test
    void aWorkerRendersLargeBatchesAndSnapshots() {
        assertRenderedByWorker(() ->
                api.send(
                        "POST",
                        "/v1/batch",
                        "{\"requests\":[{\"op\":\"get\",\"bucket\":\"b\",\"key\":\"k\"}]}",
                        JSON));
        assertRenderedByWorker(() -> {
            strong.nextSnapshot = new SnapshotOutcome.Taken(new TreeMap<>(Map.of(KEY, found)));
            return api.send(
                    "POST", "/v1/snapshot", "{\"keys\":[{\"bucket\":\"b\",\"key\":\"k\"}]}", JSON);
        });
    }

    @Test
    void aWorkerParsesALargeBodyAndItsRejectionReachesTheClient() {
        int bytes = 500_000;
        String entry = "\"bucket\":\"b\",\"key\":\"k\",\"text\":\"" + "x".repeat(bytes) + "\"}]}";
        // Receiving a body copies it several times.
        long maxBytes = 6L * bytes;
        assertThat(
                        sendWithin(
                                        maxBytes,
                                        () ->
                                                api.put(
                                                        "/v1/transactions/t",
                                                        "{\"keys\":[{" + entry,
                                                        JSON))
                                .text())
                .contains("the value of");
        assertThat(
                        sendWithin(
                                        maxBytes,
                                        () ->
                                                api.send(
                                                        "POST",
                                                        "/v1/batch",
                                                        "{\"requests\":[{\"op\":\"put\"," + entry,
                                                        JSON))
                                .text())
                .contains("the value of");
        assertThat(api.registry.get("coterie.http.held.bytes").gauge().value()).isLessThan(bytes);
    }

    @Test
    void consumersOfOneReadShareItsJsonAndItsMemory() {
        EventDocuments documents = new EventDocuments();
        EventDocuments.Page first = documents.of(List.of(event));
        EventDocuments.Page second = documents.of(List.of(event));
        assertThat(first.ownBytes()).isGreaterThan(BYTES);
        assertThat(second.ownBytes()).isZero();
        assertThat(second.documents().getFirst().json())
                .isSameAs(first.documents().getFirst().json());
    }

    @Test
    void idleWatchesEndInGroupsAndNeverEarly() {
        long wait = 50_000_000_000L;
        long timeout = 5_000_000_000L;
        Set<Long> deadlines = new HashSet<>();
        for (long now = -wait; now < 0; now += wait / 10_000) {
            long deadline = Watches.deadlineNanos(now, wait, timeout);
            assertThat(deadline - now).isBetween(wait, wait + timeout / 8);
            deadlines.add(deadline);
        }
        assertThat(deadlines.size()).isLessThan(100);
    }

    @Test
    void aWatchWhoseReadThrowsDoesNotBlockLaterWatches() {
        api.store.failingGetNumber = 1;
        assertThat(api.request("GET", "/v1/kv/b/absent?wait=1ms").status()).isEqualTo(500);
        assertThat(api.request("GET", "/v1/kv/b/absent?wait=1ms").status()).isEqualTo(404);
    }
}
