package coterie.client;

import static coterie.client.BlockingCoterie.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Concurrent calls share requests. A test's calls queue behind held requests, so that their groups
 * do not depend on timing.
 */
class SharingTest {

    private static final int BUSY = RequestGroups.MAX_LONE_CALLS + 1;
    private static final String OVERLOADED = "{'type':'urn:coterie:problem:overloaded'}";

    @AutoClose private final MockNode node = new MockNode();
    @AutoClose private Coterie client;
    private Bucket<String> bucket;
    private List<CompletableFuture<Response>> held;

    SharingTest() throws IOException {
        node.holds = line -> line.contains("/held");
    }

    private void connect(Coterie.Builder builder) {
        client = builder.timeout(Duration.ofDays(1)).build();
        bucket = client.bucket("b", Codec.TEXT);
    }

    private void occupy(int connections, UnaryOperator<Coterie.Builder> settings)
            throws InterruptedException {
        connect(settings.apply(node.builder().attempts(1).maxConnections(connections)));
        held =
                Stream.generate(() -> client.send(Request.of("GET", "/held")))
                        .limit(connections)
                        .toList();
        node.awaitCount("/held", connections);
    }

    private void occupyTheConnection() throws InterruptedException {
        occupy(1, Coterie.Builder::shareAlways);
    }

    private void freeAConnection() {
        held.getFirst().cancel(false);
    }

    private SharedRequest nextGroup() throws InterruptedException {
        freeAConnection();
        return node.shared.take();
    }

    private List<CompletableFuture<Versioned<String>>> gets(int count) {
        return IntStream.range(0, count).mapToObj(i -> bucket.get("k" + i)).toList();
    }

    private static String valueOf(CompletableFuture<Versioned<String>> call) {
        return await(call).value().orElseThrow();
    }

    /** The error's code, and whether the call may have applied. */
    private static String failureOf(CompletableFuture<?> call) {
        CoterieException failure = catchThrowableOfType(CoterieException.class, () -> await(call));
        return failure.code() + " " + failure.mayHaveApplied();
    }

    @Test
    void concurrentCallsShareOneRequestAndGetTheirOwnResults() throws Exception {
        occupy(BUSY, builder -> builder.attempts(2).token("secret"));
        var value = bucket.get("a b");
        var missing = bucket.get("missing");
        var put = bucket.expiring(Duration.ofHours(1)).overwrite("p", "whole");
        var delete = bucket.delete(new Versioned<>("d", Optional.empty(), "old"));
        var denied = bucket.add("denied", "milk");

        SharedRequest group = nextGroup();
        assertThat(group.entries.toString().replaceAll("[0-9a-f]{16}", "ID").replace('"', '\''))
                .isEqualTo(
                        """
                        [{'method':'GET','path':'/v1/kv/b/a%20b'},\
                        {'method':'GET','path':'/v1/kv/b/missing'},\
                        {'method':'PUT','path':'/v1/kv/b/p','content-type':'text/plain; charset=utf-8',\
                        'coterie-overwrite':'true','coterie-ttl':'3600000ms','length':5,'coterie-attempt':'ID.1'},\
                        {'method':'DELETE','path':'/v1/kv/b/d','coterie-context':'old','coterie-attempt':'ID.1'},\
                        {'method':'PUT','path':'/v1/kv/b/denied','content-type':'text/plain; charset=utf-8',\
                        'coterie-overwrite':'false','length':4,'coterie-attempt':'ID.1'}]\
                        """);
        assertThat(group.bodies).isEqualTo("wholemilk");
        assertThat(node.valuesOf("Authorization")).hasSize(BUSY + 1);
        group.result(4, 403, "{'type':'urn:coterie:problem:forbidden'}")
                .write("[{'index':3,'status':204,'coterie-context':'3'},")
                .write("{'index':0,'status':200,'coterie-context':'0','length':3},")
                .write("{'index':2,'status':204,'coterie-context':'2'}]\ntea")
                .result(1, 404, "{'type':'urn:coterie:problem:not-found','key':'missing'}")
                .end();

        assertThat(valueOf(value)).isEqualTo("tea");
        assertThat(Stream.of(value, put, delete).map(call -> call.join().version()))
                .containsExactly("0", "2", "3");
        assertThat(missing.join().value()).isEmpty();
        assertThat(failureOf(denied)).isEqualTo("forbidden false");
    }

    @Test
    void aFewConcurrentCallsAreSentAlone() throws Exception {
        occupy(BUSY, builder -> builder);
        var calls = gets(RequestGroups.MAX_LONE_CALLS);
        freeAConnection();
        calls.forEach(CompletableFuture::join);
        assertThat(node.count("GET /v1/kv/")).isEqualTo(calls.size());
    }

    @Test
    void aGroupOfOneIsAnOrdinaryRequest() throws Exception {
        connect(node.builder());
        for (int i = 1; i <= BUSY; i++) {
            var _ = bucket.add("held", "v");
            node.awaitCount("PUT", i);
        }
        bucket.blocking().overwrite("k", "v");
        assertThat(node.valuesOf("Coterie-Attempt")).hasSize(BUSY + 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void sharingCanBeOff(boolean isForOlderNodes) throws Exception {
        occupy(BUSY, each -> isForOlderNodes ? each.acceptOlderNodes() : each.shareRequests(false));
        var calls = gets(20);
        freeAConnection();
        calls.forEach(CompletableFuture::join);
        assertThat(node.count("/v1/batch")).isZero();
    }

    @Test
    void blockingCallsShareARequestWithoutAConnectionOfTheirOwn() throws Exception {
        connect(node.builder().maxConnections(1).shareAlways());
        FutureTask<Versioned<String>> call = new FutureTask<>(() -> bucket.blocking().get("k"));
        new Thread(call).start();
        node.shared.take().succeed();
        assertThat(call.get().value()).contains("k");
    }

    @Test
    void callsWithOtherHeadersDoNotMix() throws Exception {
        occupyTheConnection();
        var _ = gets(2);
        var _ = client.with(Options.DEFAULT.r(1)).bucket("b", Codec.TEXT).get("weak");

        SharedRequest first = nextGroup();
        assertThat(first.keys()).containsExactly("k0", "k1");
        first.succeed();
        assertThat(node.shared.take().keys()).containsExactly("weak");
        assertThat(node.valuesOf("Coterie-R")).containsExactly("1");
    }

    @ParameterizedTest
    @CsvSource({
        "Accept, text/plain",
        "Accept-Encoding, gzip",
        "If-None-Match, *",
        "Range, bytes=0-1",
        "Coterie-Explain, true",
        "Coterie-Fence, lock=1",
        "Coterie-Request-Id, id",
        "Coterie-TTL, 1h",
        "Coterie-Overwrite, true",
        "Coterie-Context, a\"b"
    })
    void aGetWithAHeaderThatNoEntryCanHaveIsSentAlone(String header, String value) {
        connect(node.builder().shareAlways());
        client.with(header, value).bucket("b", Codec.TEXT).get("k").join();
        assertThat(node.valuesOf(header)).containsExactly(value);
    }

    @Test
    void largeAndRawRequestsAreSentAlone() {
        connect(node.builder().shareAlways());
        bucket.add("k", "v".repeat(Shareable.MAX_BODY_BYTES + 1)).join();
        bucket.get("k".repeat(Shareable.MAX_FIELD_BYTES)).join();
        bucket.get("").join();
        client.send(Request.of("GET", "/v1/kv/b/k")).join();
        assertThat(node.count("/v1/kv/")).isEqualTo(4);
    }

    @Test
    void aGroupHasALimitedNumberOfEntries() throws Exception {
        occupyTheConnection();
        var calls = gets(RequestGroups.MAX_ENTRIES + 1);
        SharedRequest full = nextGroup();
        assertThat(full.entries).hasSize(RequestGroups.MAX_ENTRIES);
        full.succeed();
        node.shared.take().succeed();
        assertThat(calls).allMatch(call -> valueOf(call).equals(call.join().key()));
    }

    @Test
    void aGroupHasALimitedSize() throws Exception {
        occupyTheConnection();
        for (int i = 0; i < 4; i++) {
            var _ = bucket.add("k", "v".repeat(Shareable.MAX_BODY_BYTES));
        }
        assertThat(nextGroup().entries).hasSize(3);
    }

    @Test
    void neitherASlowKeyNorABlockedCallbackHoldsTheOthers() throws Exception {
        occupyTheConnection();
        var calls = gets(4);
        CountDownLatch entered = new CountDownLatch(3);
        for (var call : calls) {
            var _ =
                    call.thenRun(() -> {
                        entered.countDown();
                        node.resumed.join();
                    });
        }
        nextGroup()
                .write("[{'index':1,'status':200},{'index':2,'status':200},")
                .write("{'index':3,'status':200}]\n");
        entered.await();
        assertThat(calls.getFirst()).isNotDone();
    }

    @Test
    void aCallThatEndsLeavesTheOthersListening() throws Exception {
        occupyTheConnection();
        var calls = gets(2);
        var impatient = client.withTimeout(Duration.ofMillis(300)).bucket("b", Codec.TEXT).get("i");
        SharedRequest group = nextGroup();
        calls.getFirst().cancel(false);
        assertThat(failureOf(impatient)).isEqualTo("unreachable false");
        group.result(0, 200, "late").result(1, 200, "tea");
        assertThat(valueOf(calls.getLast())).isEqualTo("tea");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theExchangeEndsOnceNobodyListens(boolean hasBegun) throws Exception {
        occupyTheConnection();
        var calls = gets(2);
        SharedRequest group = nextGroup();
        if (hasBegun) {
            group.result(0, 200, "");
            calls.getFirst().join();
        }
        calls.forEach(call -> call.cancel(false));
        assertThat(client.send(Request.of("GET", "/next")).join().status()).isEqualTo(200);
    }

    @Test
    void aResponseThatNeverEndsDoesNotKeepItsConnection() throws Exception {
        occupyTheConnection();
        var _ = gets(1);
        nextGroup().result(0, 200, "");
        assertThat(client.send(Request.of("GET", "/next")).join().status()).isEqualTo(200);
    }

    @Test
    void anAttemptThatEndsBeforeTheConnectionIsReadyIsNotSent() throws Exception {
        Transport transport = new Transport(HttpClients.acquire(null, List.of()), 1, false);
        List<SharedExchange.Entry> entries = new ArrayList<>();
        for (String key : List.of("timed-out", "cancelled", "kept")) {
            RevocableBody body = new RevocableBody(new byte[0], false);
            Request delete = Request.of("DELETE", "/v1/kv/b/" + key);
            entries.add(new SharedExchange.Entry(Shareable.of(delete), null, body));
            if (key.equals("timed-out")) {
                body.tryRevoke();
            }
        }
        entries.get(1).response.cancel(false);
        connect(node.builder());
        transport.executeFirst(
                new SharedExchange(new Endpoint(node.url(), transport, null), transport, entries)
                        ::run);

        SharedRequest group = node.shared.take();
        assertThat(group.keys()).containsExactly("kept");
        group.result(0, 204, "");
        assertThat(entries.getLast().response.join().statusCode()).isEqualTo(204);
        entries.getFirst().response.cancel(false);
        transport.close();
    }

    @Test
    void aWriteWhoseGroupFoundNoNodeHasNotApplied() {
        connect(node.builder().attempts(1).shareAlways());
        node.close();
        assertThat(failureOf(bucket.add("k", "v"))).isEqualTo("unreachable false");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "[]\n",
                "<html>\n",
                "[{'index':1,'status':204}",
                "[{'index':0,'status':204}]\n",
                "[{'index':3,'status':204}]\n",
                "[{'index':-1,'status':204}]\n",
                "[{'index':'1','status':204}]\n",
                "[{'index':1}]\n",
                "[{'index':1,'status':303}]\n",
                "[{'index':1,'status':204,'length':-1}]\n",
                "[{'index':1,'status':204,'length':2000000000}]\n",
                "[{'index':1,'status':200,'length':5}]\nwho"
            })
    void aMalformedFrameFailsTheRemainingCallsLikeABrokenConnection(String frame) throws Exception {
        occupyTheConnection();
        var stored = bucket.add("stored", "v");
        var write = bucket.add("k", "v");
        var read = bucket.get("k");
        SharedRequest group = nextGroup().result(0, 204, "").write(frame);
        if (!frame.endsWith("\n")) {
            group.end();
        }
        stored.join();
        assertThat(failureOf(write)).isEqualTo("unreachable true");
        assertThat(failureOf(read)).isEqualTo("unreachable false");
    }

    @Test
    void aLineHasALimitedLength() throws Exception {
        occupyTheConnection();
        var read = bucket.get("k");
        try {
            nextGroup().write(" ".repeat(FrameReader.MAX_LINE_BYTES)).result(0, 200, "");
        } catch (IOException _) {
            // The client has already closed the connection.
        }
        assertThat(failureOf(read)).isEqualTo("unreachable false");
    }

    @Test
    void aPreferredNodeWinsOnlyAmongEqualOnes() {
        connect(node.builder());
        Transport transport = new Transport(HttpClients.acquire(null, List.of()), 1, false);
        Routing plain = new Routing(true, Routing.Direct.NEVER, null, Routing.OtherRegions.NEVER);
        NodeSelector nodes =
                new NodeSelector(List.of(node.url(), node.url() + "/other"), transport, plain);
        Endpoint second = nodes.choose("/", 1, List.of(), true, _ -> false);
        assertThat(nodes.choose("/", 0, List.of(), true, second::equals)).isSameAs(second);
        assertThat(nodes.choose("/", 1, List.of(second), true, second::equals)).isNotSameAs(second);
        transport.close();
    }

    @Test
    void aWriteWithoutAResultIsResentWithTheNextAttemptTag() throws Exception {
        connect(node.builder().shareAlways());
        var write = bucket.tracked(view -> view.add("k", "v"));
        node.shared.take().end();
        SharedRequest resend = node.shared.take();
        assertThat(resend.entries.get(0).path("coterie-attempt").asString()).contains(".2;age=");
        resend.succeed();
        assertThat(write.join().resent()).isTrue();
    }

    @Test
    void aLargeValueIsReadAloneInTheSameAttempt() throws Exception {
        node.documents.put("/v1/kv/b/k0", "large");
        occupyTheConnection();
        var calls = gets(2);
        nextGroup().result(0, 303, "").result(1, 200, "small").end();
        assertThat(calls).map(SharingTest::valueOf).containsExactly("large", "small");

        var _ = bucket.get("next");
        assertThat(node.shared.take().keys()).containsExactly("next");
    }

    @Test
    void getsAreSentAloneForAWhileIfMostValuesAreLarge() throws Exception {
        Transport transport = new Transport(HttpClients.acquire(null, List.of()), 1, false);
        RequestGroups groups = new RequestGroups(transport, RequestGroups.Policy.ALWAYS);
        Shareable get = Shareable.of(Request.of("GET", "/v1/kv/b/k"));
        var entry = new SharedExchange.Entry(get, null, new RevocableBody(new byte[0], true));
        connect(node.builder());
        long startNanos = System.nanoTime();
        groups.add(new Endpoint(node.url(), transport, null), entry);
        node.shared.take().result(0, 303, "").end();
        entry.response.join();

        // On an overloaded machine, the pause may already be over.
        assertThat(groups.shouldShare(get) && System.nanoTime() - startNanos < 1_000_000_000)
                .isFalse();
        assertThat(groups.shouldShare(Shareable.of(Request.of("DELETE", "/v1/kv/b/k")))).isTrue();
        transport.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "429|" + OVERLOADED + "|overloaded|false",
                "401|{}|http-401|false",
                "502|{}|http-502|true"
            })
    void anOuterErrorIsTheResponseOfEachCall(
            int status, String problem, String code, boolean mayHaveApplied) throws Exception {
        occupyTheConnection();
        var read = bucket.get("k");
        var write = bucket.add("k", "v");
        nextGroup().respond(status, problem);
        assertThat(failureOf(read)).isEqualTo(code + " false");
        assertThat(failureOf(write)).isEqualTo(code + " " + mayHaveApplied);
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 400, 403, 404, 405, 413, 415, 501})
    void callsAreSentAloneIfAGatewayRefusesTheRoute(int status) throws Exception {
        occupyTheConnection();
        var read = bucket.get("k");
        var write = bucket.add("k", "v");
        nextGroup().respond(status, "");
        read.join();
        write.join();
        bucket.get("k").join();
        assertThat(node.count("/v1/kv/")).isEqualTo(3);
        assertThat(node.count("/v1/batch")).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Type", "Coterie-Cluster"})
    void aForeignSuccessAcknowledgesNothing(String missingHeader) throws Exception {
        node.documents.put("/v1/kv/b/k", "tea");
        occupyTheConnection();
        var read = bucket.get("k");
        var write = bucket.add("k", "v");
        SharedRequest group = nextGroup();
        group.exchange.getResponseHeaders().remove(missingHeader);
        group.respond(200, "[{'index':0,'status':200},{'index':1,'status':204}]\n");
        assertThat(valueOf(read)).isEqualTo("tea");
        assertThat(failureOf(write)).isEqualTo("unreachable true");
        assertThat(node.count("PUT")).isZero();
    }

    @Test
    void aClosedClientCompletesItsQueuedAndSharedCalls() throws Exception {
        occupyTheConnection();
        var calls = gets(2);
        client.close();
        nextGroup().result(0, 303, "").result(1, 200, "").end();
        calls.forEach(CompletableFuture::join);
        assertThat(failureOf(bucket.get("k"))).isEqualTo("closed false");
    }

    @Test
    void aSlowSharedGetIsHedged() throws Exception {
        try (MockNode other = new MockNode()) {
            connect(Coterie.builder(node.url(), other.url()).directRouting(false).shareAlways());
            // Neither node responds to a shared request, and a hedge is sent alone.
            bucket.get("k").join();
            assertThat(node.count("/v1/kv/") + other.count("/v1/kv/")).isOne();
        }
    }

    @Test
    void aDiscoveredMemberStreamsResultsOnAConfirmedConnectionThatIsReused() throws Exception {
        try (MockNode member = new MockNode()) {
            discover(member);
            member.shared = node.shared;
            long confirmations = member.count("/health/live");
            while (member.count("/v1/batch") < 20) {
                var write = bucket.add("k", "v");
                SharedRequest group = node.shared.take().result(0, 200, "v".repeat(20_000));
                write.join();
                group.end();
            }
            // A probe may need a connection of its own.
            assertThat(member.count("/health/live") - confirmations).isLessThan(10);
        }
    }

    private void discover(MockNode member) {
        node.documents.put(
                "/v1/cluster",
                "{'cluster':'c','members':[{'id':'n2','region':'home','http':'%s'}]}"
                        .formatted(member.address()));
        node.documents.put("/v1/cluster/ring", "{'partitions':[{'preferenceList':['n2']}]}");
        connect(node.builder().directRouting().maxConnections(1).shareAlways());
        while (member.count("/v1/kv/") == 0) {
            client.send(Request.of("GET", "/v1/kv/b/k")).join();
        }
    }
}
