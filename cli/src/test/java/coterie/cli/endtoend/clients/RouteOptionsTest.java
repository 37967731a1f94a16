package coterie.cli.endtoend.clients;

import static coterie.cli.endtoend.clients.LawCluster.assertNoViolations;
import static coterie.cli.endtoend.clients.LawCluster.concurrently;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.endtoend.clients.LawKey.Kind;
import coterie.cli.endtoend.clients.OptionLaw.StaleFence;
import coterie.cli.endtoend.clients.PlainHttp.Message;
import coterie.cli.endtoend.clients.PlainHttp.Reply;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.TestTables;
import coterie.http.ApiServer;
import coterie.ring.await.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Every option of every route acts, or is rejected with 400. Ordinary keys have N = 2 and R = W =
 * 1, and the same preference list. It begins with n1, so that a stronger quorum shows once n1 is
 * isolated. Requests go to the list's last node.
 */
@Tag("ci")
class RouteOptionsTest {

    /** Reports, administration and bucket properties, which have no quorum to weaken. */
    private static final String USES_NO_KEY =
            "\\w+ (/v1/(cluster|node|tokens|caller|buckets|anti-entropy|hints|advice)(/.*)?"
                    + "|/metrics|/health/.*|/openapi.json|/console/.*)|(GET|HEAD) /";

    /** A stalled node can receive its peer's response before it notices a timeout. */
    private static final int TIMEOUT_TRIES = 10;

    private static final Map<String, String> ONE_RESPONSE =
            Map.of("Coterie-R", "1", "Coterie-W", "1");
    private static final Map<String, String> ALL_RESPONSES =
            Map.of("Coterie-R", "all", "Coterie-W", "all");

    /** The bucket of strong keys. With N = W = 3, even a listing needs only one node. */
    private static final String WIDE = "wide";

    private enum Option {
        FENCE,
        TTL,
        EXPIRES,
        ID,
        CONTEXT,
        SESSION,
        SESSION_TOKEN,
        R_AND_W,
        N,
        SLOPPY,
        TIMEOUT
    }

    private record Case(RouteSample sample, Option option) {}

    private record PlacedKey(LawKey key, int partition) {}

    @TempDir private static Path directory;

    private static final AtomicInteger keys = new AtomicInteger();
    private static PartitionableCluster cluster;
    private static PlainHttp http;
    private static StaleFence fence;
    private static List<String> routes;
    private static List<Integer> preferenceList;

    @BeforeAll
    static void startNodes() throws Exception {
        http = new PlainHttp();
        cluster = new PartitionableCluster(directory, 3);
        cluster.setRoundTrip(Duration.ofMillis(40));
        cluster.startAll();
        preferenceList =
                Stream.iterate(0, i -> i + 1)
                        .map(i -> nodesOf(placement("weak", "key" + i)))
                        .filter(nodes -> nodes.getFirst() == 0)
                        .findFirst()
                        .orElseThrow();
        try (ApiServer api = new ApiServer(1)) {
            routes =
                    api.routes().stream()
                            .flatMap(route ->
                                    route.methods().stream()
                                            .map(method -> method + " " + route.path().template()))
                            .toList();
        }
        send(Message.of("PUT", "/v1/buckets/weak", "{\"n\":2,\"r\":1,\"w\":1,\"changes\":\"1h\"}"))
                .requireSuccess();
        send(Message.of("PUT", "/v1/buckets/" + WIDE, "{\"r\":1,\"w\":3,\"changes\":\"1h\"}"))
                .requireSuccess();
        TestTables.create(cluster.client(0), RouteSample.TABLE, 0);
        fence = StaleFence.acquire(RouteOptionsTest::send);
        Await.until(
                "the cluster is safe",
                () ->
                        cluster.getJson(0, "/v1/cluster/safety")
                                .path("verdict")
                                .asString()
                                .equals("safe"));
    }

    @AfterAll
    static void stopNodes() {
        http.close();
        cluster.close();
    }

    private static Reply send(Message request) {
        return http.send(cluster.url(preferenceList.getLast()), request);
    }

    private static Reply sendToIsolatedNode(Message request) {
        return http.send(cluster.url(0), request);
    }

    @AfterEach
    void heal() {
        cluster.heal();
    }

    @Test
    void everyRouteHasASampleOrUsesNoKey() {
        List<String> sampled = RouteSample.all().stream().map(RouteSample::route).toList();

        assertThat(routes)
                .filteredOn(route -> !route.matches(USES_NO_KEY))
                .isNotEmpty()
                .isSubsetOf(sampled);
    }

    @Test
    void routesThatUseNoKeyRejectTheOptionsOfKeys() {
        List<Optional<String>> verdicts = new ArrayList<>();
        for (String route : routes.stream().filter(name -> name.matches(USES_NO_KEY)).toList()) {
            String[] parts = route.replaceAll("\\{\\w+}", "none").split(" ", 2);
            for (Option option :
                    List.of(Option.FENCE, Option.TTL, Option.EXPIRES, Option.ID, Option.CONTEXT)) {
                Map<String, String> headers = headers(option, "context");
                Reply reply = send(Message.of(parts[0], parts[1]).with(headers));
                // The request may be invalid for other reasons too.
                boolean namesHeader =
                        parts[0].equals("HEAD")
                                || headers.keySet().stream().allMatch(reply.toString()::contains);
                verdicts.add(
                        Optional.of(route + " | " + option + " | " + reply.status())
                                .filter(_ -> reply.status() != 400 || !namesHeader));
            }
        }
        assertNoViolations(verdicts);
    }

    @Test
    void routesThatUseKeysApplyOrRejectEveryOption() {
        concurrently(RouteSample.all(), RouteOptionsTest::requireValid);
        List<Case> cases =
                RouteSample.all().stream()
                        .flatMap(sample ->
                                Stream.of(Option.values()).map(option -> new Case(sample, option)))
                        .toList();
        List<Supplier<Optional<String>>> checks = concurrently(cases, RouteOptionsTest::begin);
        cluster.isolateFirstNodes(1);
        Await.until(
                "the coordinator has noticed the network partition",
                () -> !cluster.considersReachable(preferenceList.getLast(), 0));
        Message strictRead = Message.of("GET", newKey(RouteSample.all().getFirst()).key().path());
        Await.until("n1 has lost its lease", () -> sendToIsolatedNode(strictRead).status() == 503);

        assertNoViolations(concurrently(checks, Supplier::get));
    }

    /** Otherwise a 400 would prove nothing. */
    private static Reply requireValid(RouteSample sample) {
        Reply reply = send(request(sample, withValue(sample, newKey(sample)), Map.of()));
        assertThat(isServed(reply)).as("%s: %s", sample, reply).isTrue();
        return reply;
    }

    private static Map<String, String> headers(Option option, String context) {
        return switch (option) {
            case FENCE -> Map.of(StaleFence.HEADER, fence.stale());
            case TTL -> Map.of(LawKey.TTL, "20d");
            case EXPIRES ->
                    Map.of("Coterie-Expires", Instant.now().plus(Duration.ofDays(20)).toString());
            case ID -> Map.of("Coterie-Request-Id", "id" + keys.incrementAndGet());
            case CONTEXT -> Map.of(LawKey.CONTEXT, context);
            case SESSION -> Map.of("Coterie-Consistency", "session");
            case SESSION_TOKEN -> Map.of("Coterie-Session", "1");
            case R_AND_W -> ALL_RESPONSES;
            case N -> Map.of("Coterie-N", "1");
            case SLOPPY -> Map.of("Coterie-Quorum", "sloppy");
            case TIMEOUT -> Map.of("Coterie-Timeout-Ms", "1");
        };
    }

    /** Runs while all nodes are up, and returns the remainder, which runs while n1 is isolated. */
    private static Supplier<Optional<String>> begin(Case each) {
        PlacedKey placed = newKey(each.sample());
        LawKey key = placed.key();
        String version =
                key.create(
                        key.kind() == Kind.STRONG && each.option() == Option.FENCE
                                ? Map.of(StaleFence.HEADER, fence.current())
                                : Map.of());
        if (each.sample().incrementsKey()
                && (each.option() == Option.TTL || each.option() == Option.EXPIRES)) {
            key.delete();
        }
        String before = key.state();
        Map<String, String> headers = headers(each.option(), version);
        Reply reply = send(request(each.sample(), placed, headers));
        String after = key.state();
        Supplier<Boolean> holds =
                reply.status() == 400
                        ? known(after.equals(before))
                        : switch (each.option()) {
                            case FENCE -> known(reply.status() == 412 && after.equals(before));
                            case TTL, EXPIRES -> known(after.contains(" for 20d"));
                            case ID ->
                                    known(
                                            !repeats(each.sample(), headers)
                                                    && repeats(each.sample(), Map.of()));
                            case CONTEXT -> contextActs(each.sample());
                            case TIMEOUT -> known(timesOut(each.sample(), headers));
                            case SESSION, SESSION_TOKEN -> needsMajority(each.sample(), headers);
                            case R_AND_W ->
                                    changesResponse(
                                            each.sample(),
                                            "weak",
                                            RouteOptionsTest::send,
                                            List.of(ONE_RESPONSE),
                                            headers);
                            case N ->
                                    changesResponse(
                                            each.sample(),
                                            "weak",
                                            RouteOptionsTest::send,
                                            List.of(Map.of(), ONE_RESPONSE),
                                            headers);
                            case SLOPPY ->
                                    changesResponse(
                                            each.sample(),
                                            WIDE,
                                            RouteOptionsTest::sendToIsolatedNode,
                                            List.of(ONE_RESPONSE),
                                            headers);
                        };
        return () ->
                Optional.of(each.sample() + " | " + each.option() + " | " + reply.status())
                        .filter(_ -> !holds.get());
    }

    private static Supplier<Boolean> known(boolean holds) {
        return () -> holds;
    }

    /** Whether the request changes the key again, after another write. */
    private static boolean repeats(RouteSample sample, Map<String, String> headers) {
        PlacedKey placed = newKey(sample);
        placed.key().create(Map.of());
        send(request(sample, placed, headers));
        placed.key().addOther();
        String before = placed.key().state();
        send(request(sample, placed, headers));
        return !placed.key().state().equals(before);
    }

    /**
     * A write replaces only what its context covers. A read or a touch needs at least that state.
     */
    private static Supplier<Boolean> contextActs(RouteSample sample) {
        PlacedKey placed = newKey(sample);
        LawKey key = placed.key();
        if (sample.route().matches("(GET|HEAD|PATCH) .*|.*/kv-import/.*")) {
            return () -> {
                Message write = Message.of("PUT", key.path(), "1").with("Coterie-Quorum", "sloppy");
                String context =
                        String.valueOf(
                                sendToIsolatedNode(write)
                                        .requireSuccess()
                                        .headers()
                                        .get(LawKey.CONTEXT));
                return isServed(send(request(sample, placed, Map.of())))
                        && isUnavailable(
                                send(request(sample, placed, Map.of(LawKey.CONTEXT, context))));
            };
        }
        String version = key.create(Map.of());
        // A restore fails if there is a value that its context does not cover.
        boolean keepsOthers = !sample.route().contains("restore");
        if (keepsOthers) {
            key.addOther();
        }
        send(request(sample, placed, Map.of(LawKey.CONTEXT, version)));
        String state = key.state();
        return known(
                state.contains("other") == keepsOthers
                        && !state.matches("(\"old\"|.*\\[\"old\").*|.* and \"old\".*"));
    }

    /** The request needs a peer, whose response takes longer than the timeout. */
    private static boolean timesOut(RouteSample sample, Map<String, String> headers) {
        return Stream.generate(() -> withValue(sample, newKey(sample)))
                .map(placed -> send(request(sample, placed, headers)))
                .limit(TIMEOUT_TRIES)
                .anyMatch(reply -> isUnavailable(reply) || isFeedWithoutProgress(reply));
    }

    /** A feed returns what it has found in time, which would otherwise be the bucket's keys. */
    private static boolean isFeedWithoutProgress(Reply reply) {
        return reply.toString().matches("200 \\{\"events\":\\[],.*\"caughtUp\":false}");
    }

    private static Supplier<Boolean> needsMajority(
            RouteSample sample, Map<String, String> headers) {
        Message request = request(sample, withValue(sample, newKey(sample)), headers);
        // A feed whose shards respond late returns an empty page before it has read any key.
        return () ->
                Stream.generate(() -> send(request))
                        .limit(TIMEOUT_TRIES)
                        .dropWhile(RouteOptionsTest::isFeedWithoutProgress)
                        .findFirst()
                        .filter(RouteOptionsTest::isUnavailable)
                        .isPresent();
    }

    /**
     * Compares requests for twin keys, of which only the second has the option. Routes differ in
     * the quorum under which an option matters, so one difference is enough.
     */
    private static Supplier<Boolean> changesResponse(
            RouteSample sample,
            String bucket,
            Function<Message, Reply> node,
            List<Map<String, String>> quorums,
            Map<String, String> option) {
        List<Supplier<Boolean>> comparisons = new ArrayList<>();
        for (Map<String, String> quorum : quorums) {
            Message without = request(sample, withValue(sample, newKey(sample, bucket)), quorum);
            Message with =
                    request(sample, withValue(sample, newKey(sample, bucket)), quorum).with(option);
            comparisons.add(() ->
                    !availability(node.apply(without)).equals(availability(node.apply(with))));
        }
        return () -> comparisons.stream().anyMatch(Supplier::get);
    }

    private static String availability(Reply reply) {
        if (isServed(reply)) {
            return reply.headers().contains("Coterie-Partial") ? "partial" : "served";
        }
        // The DynamoDB API reports an outage with 500.
        assertThat(isUnavailable(reply) || reply.status() == 500).as("%s", reply).isTrue();
        String body = reply.body().toString();
        return body.contains("lease")
                ? "no lease"
                : body.replaceAll("(?s).*(\"required\":\\d+).*|.+", "$1");
    }

    /** A restore needs an empty key. */
    private static PlacedKey withValue(RouteSample sample, PlacedKey placed) {
        if (!sample.route().contains("restore")) {
            placed.key().create(Map.of());
        }
        return placed;
    }

    private static boolean isServed(Reply reply) {
        return reply.isSuccess() || reply.status() == 404;
    }

    /** A node also sheds a request whose timeout passes in its queue. */
    private static boolean isUnavailable(Reply reply) {
        return reply.toString().matches("(?s)(503|429) .*|200 .*\"status\":(503|429).*");
    }

    private static Message request(
            RouteSample sample, PlacedKey placed, Map<String, String> headers) {
        Message request =
                sample.requestFor(
                                placed.key(),
                                placed.partition(),
                                PartitionableCluster.id(preferenceList.get(1)))
                        .with(headers);
        if (headers.containsKey("Coterie-Expires")) {
            request.headers().remove(LawKey.TTL);
        }
        return request;
    }

    /** Finds an unused key for which the coordinator needs a peer. */
    private static PlacedKey newKey(RouteSample sample) {
        return newKey(sample, sample.kind() == Kind.STRONG ? WIDE : "weak");
    }

    private static PlacedKey newKey(RouteSample sample, String bucket) {
        while (true) {
            String key = "key" + keys.incrementAndGet() + "-";
            JsonNode list = placement(bucket, key);
            if (bucket.equals(WIDE) || nodesOf(list).equals(preferenceList)) {
                return new PlacedKey(
                        new LawKey(
                                sample.kind(),
                                sample.incrementsKey(),
                                bucket,
                                key,
                                RouteOptionsTest::sendToAllReplicas),
                        list.required("partition").asInt());
            }
        }
    }

    private static JsonNode placement(String bucket, String key) {
        String target = "/v1/cluster/preference-list?n=3&bucket=" + bucket + "&key=" + key;
        return http.send(cluster.url(0), Message.of("GET", target)).requireSuccess().json();
    }

    private static List<Integer> nodesOf(JsonNode placement) {
        List<Integer> nodes = new ArrayList<>();
        placement
                .required("primaries")
                .forEach(id -> nodes.add(Integer.parseInt(id.asString().substring(1)) - 1));
        return nodes;
    }

    /** The test's own writes must be visible to a request with R = 1. */
    private static Reply sendToAllReplicas(Message request) {
        return send(
                request.target().startsWith("/v1/kv/")
                        ? request.with("Coterie-W", "all")
                        : request);
    }
}
