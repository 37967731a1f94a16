package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Direct routing with one given URL, and one member that is the replica of every key. */
@Isolated("sets the JVM's proxy")
class MemberRoutingTest {
    @AutoClose private final MockNode given = new MockNode();
    @AutoClose private final MockNode member = new MockNode();
    @AutoClose private Coterie client;
    private BlockingBucket<String> bucket;

    MemberRoutingTest() throws IOException {
        announce(given.address());
        given.documents.put(
                "/v1/cluster/ring", "{'epoch':1,'partitions':[{'preferenceList':['n2']}]}");
    }

    /** Sets the address of the member behind the given URL. */
    private void announce(String address) {
        given.documents.put(
                "/v1/cluster",
                """
                {'cluster':'c','self':'n1','members':[{'id':'n1','region':'home','http':'%s'},
                                                      {'id':'n2','region':'home','http':'%s'}]}\
                """
                        .formatted(address, member.address()));
    }

    private void connect(Coterie.Builder builder) {
        client = builder.token("secret").timeout(Duration.ofDays(1)).build();
        bucket = client.blocking().bucket("b", Codec.TEXT, String::concat);
    }

    private void connectAndDiscover(int attempts) {
        connect(Coterie.builder(given.url()).attempts(attempts));
        writeUntil(() -> member.count("PUT") > 0);
    }

    private void writeUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            bucket.add("k", "v");
        }
    }

    private long shareOfTwentyWrites(MockNode node) {
        long before = node.count("PUT");
        IntStream.range(0, 20).forEach(i -> bucket.add("k", "v"));
        return node.count("PUT") - before;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDiscoveredAddressGetsTheTokenOnlyIfItConfirmsTheCluster(boolean confirms) {
        if (!confirms) {
            member.headers.put("Coterie-Cluster", "other");
        }
        connect(Coterie.builder(given.url()));
        writeUntil(() -> member.count(confirms ? "PUT" : "/health/") > 0);

        assertThat(member.count("PUT") + shareOfTwentyWrites(member) > 0).isEqualTo(confirms);
        assertThat(member.received)
                .allSatisfy(request -> {
                    assertThat(request.headers().getFirst("Coterie-Cluster"))
                            .isEqualTo(request.line().endsWith("/health/live") ? null : "c");
                    assertThat(request.headers().containsKey("Authorization"))
                            .isEqualTo(request.line().contains("/v1/"));
                });
    }

    @Test
    void aProgramThatTakesAMembersAddressGetsNeitherTheTokenNorAWrite() throws IOException {
        connectAndDiscover(5);
        int port = member.port();
        member.close();
        try (MockNode stranger = new MockNode(port)) {
            stranger.headers.remove("Coterie-Cluster");

            assertThat(shareOfTwentyWrites(given)).isEqualTo(20);
            writeUntil(() -> !stranger.received.isEmpty());

            assertThat(stranger.received).allMatch(each -> each.line().equals("GET /health/live"));
            assertThat(stranger.valuesOf("Authorization")).isEmpty();
        }
    }

    @Test
    void aConnectionToAMemberIsConfirmedOnlyOnce() {
        connectAndDiscover(1);
        while (member.count("PUT") < 50) {
            bucket.add("k", "v");
        }
        // A probe that runs beside a write needs a connection of its own.
        assertThat(member.count("/health/live")).isBetween(1L, 1 + member.count("/health/ready"));
    }

    @Test
    void aMemberWithOversizedHeadersIsLeft() {
        connectAndDiscover(5);
        member.headers.put("Padding", "x".repeat(MemberConnection.MAX_HEADER_BYTES));
        member.documents.put("/v1/kv/b/k", "member");
        given.documents.put("/v1/kv/b/k", "given");
        while (member.count("GET /v1/kv/") == 0) {
            assertThat(bucket.get("k").value()).contains("given");
        }
    }

    @Test
    void aUrlIsAMembersOnlyWithItsPortAndHost() throws IOException {
        JsonNode cluster =
                DocumentCodec.JSON.readTree(
                        """
                        {"self":"n1","members":[{"id":"n1","http":"127.0.0.1:8101"},
                                                {"id":"n2","http":"db_2:80"}, {"id":"n3"}]}
                        """);
        assertThat(List.of("http://127.0.0.1:8101", "https://localhost:8101", "http://DB_2"))
                .allMatch(url ->
                        AnnouncedAddresses.includeAny(cluster, List.of("http://[::2]", url)));
        assertThat(List.of("http://127.0.0.1:9000", "http://127.0.0.2:8101", "https://db_2"))
                .noneMatch(url -> AnnouncedAddresses.includeAny(cluster, List.of(url)));
    }

    @Test
    void aClientLeavesATunnelOnlyIfItIsToldTo() {
        announce("127.0.0.1:1");
        connect(Coterie.builder(given.url()));
        writeUntil(() -> given.count("/v1/cluster") > 0);
        assertThat(shareOfTwentyWrites(given)).isEqualTo(20);
        assertThat(given.count("/v1/cluster/ring")).isZero();
        assertThat(member.received).isEmpty();
        client.close();

        connect(Coterie.builder(given.url()).directRouting(true));
        writeUntil(() -> member.count("PUT") > 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/health/ready", "/v1/cluster", "/v1/cluster/ring"})
    void noCallWaitsForTheDiscovery(String path) {
        given.holds = line -> line.equals("GET " + path);
        connect(Coterie.builder(given.url()));
        writeUntil(() -> given.count(path) > 0);
        assertThat(shareOfTwentyWrites(given)).isEqualTo(20);
    }

    @Test
    void noCallWaitsForASilentMember() {
        member.holds = line -> true;
        connect(Coterie.builder(given.url()));
        writeUntil(() -> member.count("/health/") > 0);
        assertThat(shareOfTwentyWrites(given)).isEqualTo(20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"503 {'outcome':'not-applied'}", "401"})
    void aWriteThatAMemberHasNotAppliedKeepsItsOnlyAttempt(String failure) {
        connectAndDiscover(1);
        member.respondWith(failure);
        long before = member.count("PUT");
        writeUntil(() -> member.count("PUT") > before);
    }

    @Test
    void aWriteWithAnUnknownOutcomeFollowsTheResendRules() {
        connectAndDiscover(1);
        member.drops = line -> line.startsWith("PUT");
        assertThatThrownBy(() -> writeUntil(() -> false))
                .isInstanceOfSatisfying(
                        CoterieException.class, e -> assertThat(e.mayHaveApplied()).isTrue());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReadWithOneAttemptOutlastsAMember(boolean isFrozen) {
        connectAndDiscover(1);
        member.holds = line -> isFrozen;
        member.drops = line -> true;
        while (member.count("GET /v1/kv/") == 0) {
            assertThat(bucket.get("k").version()).isEqualTo("seen");
        }
    }

    @Test
    @Tag("ci")
    void aWriteAvoidsAMemberThatHasBeenSilent() {
        connectAndDiscover(1);
        Endpoint replica = client.view().replicasOf("/v1/kv/b/k").get(0);
        member.holds = line -> true;
        while (replica.hasRespondedWithin(Endpoint.PROBE_INTERVAL)) {
            client.send(Request.of("GET", "/metrics")).join();
        }
        assertThat(shareOfTwentyWrites(given)).isEqualTo(20);
    }

    @Test
    void aSmallBatchIsNotSplitIfOneNodeHasAllItsKeys() {
        given.documents.put(
                "/v1/cluster/ring",
                "{'epoch':1,'partitions':[{'preferenceList':['n1','n2']},{'preferenceList':['n2','n1']}]}");
        connect(Coterie.builder(given.url()));
        writeUntil(() -> client.view().replicasOf("/v1/kv/b/k").size() == 2);

        Batch batch = client.batch();
        IntStream.range(0, 100).forEach(i -> batch.add(bucket.async(), "k" + i, "v"));
        given.documents.put("/v1/batch", "{'status':204}\n".repeat(100));
        member.documents.put("/v1/batch", "{'status':204}\n".repeat(100));
        batch.sendOrFail().join();
        assertThat(given.count("/batch") + member.count("/batch")).isEqualTo(1);
    }

    @Test
    void aRequestAboutOneNodeNeverGoesToAMember() {
        connectAndDiscover(2);
        given.drops = line -> true;
        assertThatThrownBy(client.send(Request.of("GET", "/metrics"))::join)
                .hasMessageContaining("unreachable");
        assertThat(member.count("/metrics")).isZero();
        assertThat(client.send(Request.of("GET", "/v1/locks/l")).join().status()).isEqualTo(200);
    }

    @Test
    void aPathPrefixOrAnHttpProxyRevealsAProxy() {
        connect(Coterie.builder(given.url()));
        assertThat(HttpClients.isBehindProxy(given.url())).isFalse();
        assertThat(HttpClients.isBehindProxy(given.url() + "/coterie")).isTrue();
        ProxySelector before = ProxySelector.getDefault();
        ProxySelector.setDefault(
                ProxySelector.of(
                        new InetSocketAddress(
                                InetAddress.getLoopbackAddress(),
                                URI.create(member.url()).getPort())));
        try {
            assertThat(HttpClients.isBehindProxy(given.url())).isTrue();
        } finally {
            ProxySelector.setDefault(before);
        }
    }

    @Test
    void aClientBehindAProxyDoesNotLookForMembers() {
        connect(Coterie.builder(given.url() + "/coterie"));
        assertThat(shareOfTwentyWrites(given)).isEqualTo(20);
        assertThat(given.received).hasSize(20);
    }
}
