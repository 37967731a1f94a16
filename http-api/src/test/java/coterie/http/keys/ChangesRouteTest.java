package coterie.http.keys;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.register.Version;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import coterie.storage.binary.MalformedException;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangePosition;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Change feeds and watches over a fake store. */
class ChangesRouteTest {
    private static final String FEED = "/v1/changes/b";
    private static final String STREAM =
            "GET " + FEED + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n";

    @AutoClose private final ApiServer api = new ApiServer(3, new FakeStrongKeys());

    private static void assertProblem(
            RawClient.Response response, int status, String... expectedText) {
        assertThat(response.status()).as(response.text()).isEqualTo(status);
        assertThat(response.text()).contains(expectedText);
    }

    private static FeedOutcome page(int valueBytes, int shards) {
        FeedCursor cursor = new FeedCursor(1, 2, new TreeMap<>(), new TreeMap<>());
        for (int i = 0; i < shards; i++) {
            NodeId member = new NodeId("n" + i / 8);
            cursor.shardCounts().put(member, 8);
            cursor.positions()
                    .put(new FeedCursor.ShardId(member, i % 8), new ChangePosition(i, 1_000_000));
        }
        StrongOutcome.Found found =
                new StrongOutcome.Found(
                        new Version(1, 1), new Content("a/b", new byte[valueBytes]));
        return new FeedOutcome.Events(
                List.of(new FeedOutcome.Event(Key.of("b", new byte[] {'k'}), null, found)),
                cursor,
                true);
    }

    private RawClient send(String request) {
        return new RawClient(api.port()).send(request);
    }

    @Test
    void invalidFeedRequestIsRejectedWithAllowedValues() {
        for (String changes : List.of("\"59m\"", "\"91d\"", "7", "true")) {
            assertProblem(
                    api.put("/v1/buckets/b", "{\"changes\":" + changes + "}"), 400, "1h to 90d");
        }
        assertThat(
                        api.put("/v1/buckets/b", "{\"changes\":\"24h\"}")
                                .json()
                                .path("changes")
                                .asString())
                .isEqualTo("1d");
        Map.of(
                        "limit=0",
                        "1 to 1000",
                        "limit=1001",
                        "1 to 1000",
                        "wait=51s",
                        "0s to 50s",
                        "wait=5",
                        "0s to 50s",
                        "part=0/2",
                        "1 to 8",
                        "part=3/2",
                        "1 to 8",
                        "part=1/9",
                        "1 to 8",
                        "strong=1",
                        "true or false",
                        "since=x",
                        "corrupt")
                .forEach((query, expectedText) ->
                        assertProblem(api.request("GET", FEED + "?" + query), 400, expectedText));
        assertProblem(api.request("GET", FEED, "Coterie-R: 1"), 400, "majority");
        assertProblem(api.request("GET", "/v1/kv/b/k?wait=1s&replica=n1"), 400, "replica");
        assertProblem(api.request("GET", FEED), 409, "no change feed");
        api.feeds.outcome = FeedOutcome.Rejection.TOO_OLD;
        assertProblem(api.request("GET", FEED), 410, "cursor-expired", "since=start");
        api.feeds.outcome = page(1, 2_000);
        assertProblem(api.request("GET", FEED), 400, "2000 shards", "part=1/16");
        api.feeds.outcome = page(1, 70);
        String cursor = api.request("GET", FEED).json().path("cursor").asString();
        assertThat(api.request("GET", FEED + "?since=x", "Last-Event-ID: " + cursor).status())
                .isEqualTo(200);
        assertProblem(api.request("GET", FEED + "?prefix=a&since=" + cursor), 400, "prefix");
    }

    @Test
    void cursorOfAClusterWithOtherPartitionsIsPassedOnAsExpired() {
        String cursor =
                new FeedCursor(1, 2, new TreeMap<>(), new TreeMap<>())
                        .encode(new ChangeFilter("b", false, new byte[0], 128, 256));
        api.feeds.outcome = FeedOutcome.Rejection.OTHER_FEED;

        assertProblem(api.request("GET", FEED + "?part=2/2&since=" + cursor), 410, "restored");
        assertProblem(api.request("GET", FEED + "?part=1/2&since=" + cursor), 400, "part");
    }

    @Test
    void aStreamSendsEventsBeforeTheirCursorAndEndsWithAProblem() throws InterruptedException {
        api.feeds.outcome = null;
        try (RawClient client = send(STREAM)) {
            Await.next(api.feeds.pageListeners).accept(page(1, 1));
            Await.next(api.feeds.pageListeners).accept(FeedOutcome.Rejection.OTHER_FEED);
            assertThat(client.receive().text().split("\n\n", -1))
                    .satisfiesExactly(
                            change -> assertThat(change).matches("event: change\ndata: \\{.*}"),
                            cursor ->
                                    assertThat(cursor)
                                            .matches("event: cursor\nid: \\S+\ndata: \\{.*}"),
                            problem -> assertThat(problem).matches("event: problem\ndata: .*410.*"),
                            rest -> assertThat(rest).isEmpty());
        }
    }

    @Test
    void streamEndsWith401EventWhenCallerLosesAccess() throws InterruptedException {
        api.feeds.outcome = null;
        try (RawClient client = send(STREAM)) {
            Await.next(api.feeds.pageListeners).accept(page(1, 1));
            Consumer<FeedOutcome> second = Await.next(api.feeds.pageListeners);
            api.store.commit(
                    new Command.AddCredential(
                            new Credential("a", "h", List.of(Grant.parse("admin")))));
            second.accept(page(1, 1));
            assertThat(client.receive().text())
                    .containsOnlyOnce("event: change")
                    .containsPattern("event: problem\ndata: .*401.*\n\n$");
        }
    }

    @Test
    void stalledConsumerGetsNoFurtherPageAndIsCancelledOnDisconnect() throws InterruptedException {
        api.feeds.outcome = null;
        RawClient client = send(STREAM);
        Await.next(api.feeds.pageListeners).accept(page(24 << 20, 1));
        assertThat(api.feeds.pageListeners.poll(500, TimeUnit.MILLISECONDS)).isNull();
        client.reset();
        Await.permit(api.feeds.cancellations);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/kv/b/k", "/v1/strong/b/k"})
    void watchEndsOnChangeOrWhenItsWaitExpires(String key) throws InterruptedException {
        String watch = "GET " + key + "?wait=50s HTTP/1.1\r\nHost: localhost\r\n";
        try (RawClient client = send(watch + "\r\n")) {
            Runnable signal = Await.next(api.feeds.watchListeners);
            api.put(key, "v");
            signal.run();
            String ifNoneMatch = "If-None-Match: " + client.receive().requiredHeader("ETag");
            client.send(watch + ifNoneMatch + "\r\n\r\n");
            signal = Await.next(api.feeds.watchListeners);
            assertThat(api.request("GET", key + "?wait=10ms", ifNoneMatch).status()).isEqualTo(304);
            api.request("DELETE", key);
            signal.run();
            assertThat(client.receive().status()).isEqualTo(404);
            assertThat(api.request("GET", key + "?wait=10ms").status()).isEqualTo(404);
        }
    }

    @Test
    void watchesOfKeyWithSiblingsObeyWatcherLimitAndEndOnShutdown() throws InterruptedException {
        api.put("/v1/kv/b/k", "v");
        api.put("/v1/kv/b/k", "w");
        String ifNoneMatch =
                "If-None-Match: " + api.request("GET", "/v1/kv/b/k").requiredHeader("ETag");
        String watch =
                "GET /v1/kv/b/k?wait=50s HTTP/1.1\r\nHost: localhost\r\n"
                        + ifNoneMatch
                        + "\r\n\r\n";
        try (RawClient first = send(watch);
                RawClient second = send(watch)) {
            Await.next(api.feeds.watchListeners);
            Await.next(api.feeds.watchListeners);
            assertProblem(api.request("GET", FEED + "?wait=1s"), 429, "watchers");
            second.reset();
            Await.permit(api.feeds.cancellations);
            assertThat(api.request("GET", "/v1/kv/b/k?wait=10ms", ifNoneMatch).status())
                    .isEqualTo(304);
            api.gate.drain();
            assertProblem(first.receive(), 503, "stopping");
        }
    }

    @Test
    void aTransientFailureTellsAnEventSourceToReconnect() throws InterruptedException {
        String accept = "Accept: text/event-stream";
        String retry = "event: problem\ndata: .*%s.*\nretry: 1000\n%s\n$";
        assertProblem(api.request("GET", FEED, accept), 409, "no change feed");
        api.feeds.outcome = Failure.Overloaded.OVERLOADED;
        assertProblem(api.request("GET", FEED), 429, "overloaded");
        assertThat(api.request("GET", FEED, accept).text()).matches(retry.formatted("429", ""));

        api.feeds.outcome = null;
        try (RawClient client = send(STREAM)) {
            Await.next(api.feeds.pageListeners).accept(page(1, 1));
            Await.next(api.feeds.pageListeners);
            api.gate.drain();
            assertThat(client.receive().text()).containsPattern(retry.formatted("stopping", ""));
        }
        RawClient.Response draining = api.request("GET", FEED, accept, "Last-Event-ID: abc");
        assertThat(draining.status()).isEqualTo(200);
        assertThat(draining.requiredHeader("Content-Type")).isEqualTo("text/event-stream");
        assertThat(draining.text()).matches(retry.formatted("503", "id: abc\n"));
    }

    @Test
    void overloadThatEndsAStreamCountsAs429() throws InterruptedException {
        api.feeds.outcome = null;
        try (RawClient client = send(STREAM)) {
            Await.next(api.feeds.pageListeners).accept(page(1, 1));
            Await.next(api.feeds.pageListeners).accept(Failure.Overloaded.OVERLOADED);
            assertThat(client.receive().text()).contains("event: problem", "429");
        }

        Await.until(
                "it is counted",
                () ->
                        api.edge().usage().report().rows().stream()
                                .anyMatch(row -> row.failures() == 1));
        assertThat(api.registry.scrape()).contains("coterie_http_overloaded_total 1");
    }

    private long feedIdAfterSetting(String retention) {
        assertThat(api.put("/v1/buckets/b", "{\"changes\":\"" + retention + "\"}").status())
                .isEqualTo(200);
        return api.store.metadata().bucket("b").feedId();
    }

    @Test
    void raisedRetentionKeepsFeedId() throws MalformedException {
        api.store.clusterMillis = TimeUnit.DAYS.toMillis(100);
        long feedId = feedIdAfterSetting("2d");

        assertThat(feedIdAfterSetting("7d")).isEqualTo(feedId);
        assertThat(
                        MetadataCodec.decodeState(MetadataCodec.encode(api.store.metadata()))
                                .bucket("b")
                                .oldestCursorMillis())
                .isEqualTo(TimeUnit.DAYS.toMillis(98));

        api.store.clusterMillis = Value.NO_TIME;
        assertProblem(api.put("/v1/buckets/b", "{\"changes\":\"9d\"}"), 503, "cluster time");
        assertThat(feedIdAfterSetting("1d")).isNotEqualTo(feedId);
    }

    @Test
    void raisingRetentionAfterClockStepExpiresNoCursor() {
        api.store.clusterMillis = TimeUnit.DAYS.toMillis(130);
        api.store.clockStatus = new ClockStatus(false, false, TimeUnit.DAYS.toSeconds(30), 0);

        assertThat(feedIdAfterSetting("1d")).isEqualTo(feedIdAfterSetting("7d"));

        assertThat(api.store.metadata().bucket("b").oldestCursorMillis())
                .isEqualTo(TimeUnit.DAYS.toMillis(99));
    }
}
