package coterie.cli.endtoend.limits;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.endtoend.limits.Crowd.Request;
import coterie.cli.endtoend.limits.Crowd.Response;
import coterie.cli.endtoend.limits.LargestRequests.Case;
import coterie.cli.testkit.PartitionableCluster;
import coterie.http.ApiServer;
import coterie.storage.memory.HeapCost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * No legal request ends a node. Four real nodes have the heap that the launcher gives to 460 MiB. A
 * {@link Crowd} sends each route's largest requests to a replica of their keys, and then to the
 * node that is no replica. The first case mixes routes, beside a {@link WaitingCrowd}. {@code
 * -Dlimits.routes=REGEX} selects routes, and {@code mixed} that case.
 */
class RouteLimitsTest {
    private static final int MEMORY_MIB = 460;
    private static final int NODES = 4;
    private static final int REPLICA = 0;
    private static final int NO_REPLICA = 3;

    private final Map<String, String> placedKeys = new ConcurrentHashMap<>();

    /** In the order of the route table, which has the reads of a path before its deletes. */
    private static List<String> routes() {
        try (ApiServer api = new ApiServer(1)) {
            return api.routes().stream()
                    .flatMap(route ->
                            route.methods().stream()
                                    .map(method -> method + " " + route.path().template()))
                    .toList();
        }
    }

    @Test
    @Tag("ci")
    void everyRouteHasALargestRequest() {
        LargestRequests requests = new LargestRequests((_, name) -> name);

        assertThat(routes())
                .isNotEmpty()
                .filteredOn(route -> requests.casesOf(route).isEmpty())
                .isEmpty();
    }

    @TestFactory
    @Tag("long")
    @Tag("limits")
    Stream<DynamicTest> nodesSurviveTheLargestRequests(@TempDir Path directory)
            throws InterruptedException {
        PartitionableCluster cluster =
                new PartitionableCluster(
                        directory, NODES, "--partitions=8", "--connections.slow-timeout=10m");
        try {
            cluster.bypassProxies();
            cluster.setJavaOptions(
                    "-XX:-UseSerialGC",
                    "-XX:+UseG1GC",
                    "-XX:G1HeapRegionSize=" + HeapCost.REGION_BYTES,
                    "-XX:-UseTransparentHugePages",
                    "-Xss512k",
                    "-Xmx" + MEMORY_MIB / 2 + "m",
                    "-XX:+ExitOnOutOfMemoryError",
                    "-XX:TrimNativeHeapInterval=1000");
            IntStream.range(0, NODES).forEach(node -> cluster.setSize(node, 1, 2));
            cluster.startAll();
            LargestRequests requests =
                    new LargestRequests((bucket, name) ->
                            placedKeys.computeIfAbsent(
                                    bucket + "/" + name, _ -> place(cluster, bucket, name)));
            for (Request write : requests.preparation()) {
                assertSucceeds(cluster, REPLICA, write);
            }
            String selected = System.getProperty("limits.routes", "");
            Predicate<String> isSelected = route -> route.matches(".*(" + selected + ").*");
            Stream<DynamicTest> mixed =
                    Stream.of("mixed")
                            .filter(isSelected)
                            .map(name ->
                                    DynamicTest.dynamicTest(
                                            name, () -> checkMixed(cluster, requests)));
            Stream<DynamicTest> byRoute =
                    Stream.concat(Stream.of("DynamoDB"), routes().stream())
                            .filter(isSelected)
                            .flatMap(route ->
                                    (route.equals("DynamoDB")
                                                    ? requests.dynamoCases()
                                                    : requests.casesOf(route))
                                            .stream()
                                                    .map(each ->
                                                            DynamicTest.dynamicTest(
                                                                    route + ", " + each.name(),
                                                                    () ->
                                                                            check(
                                                                                    cluster, route,
                                                                                    each))));
            return Stream.concat(mixed, byRoute).onClose(cluster::close);
        } catch (InterruptedException | RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    /** Returns a key with this prefix that the last node does not store. */
    private static String place(PartitionableCluster cluster, String bucket, String prefix) {
        for (int i = 0; ; i++) {
            String key = prefix + "-" + i;
            String target =
                    "/v1/cluster/preference-list?bucket=%s&key=%s"
                            .formatted(bucket, key + (bucket.endsWith("@") ? "/x" : ""));
            if (!cluster.getJson(REPLICA, target)
                    .required("primaries")
                    .toString()
                    .contains(PartitionableCluster.id(NO_REPLICA))) {
                return key;
            }
        }
    }

    private static void check(PartitionableCluster cluster, String route, Case each)
            throws Exception {
        try {
            for (int node : each.mustSucceed() ? List.of(REPLICA, NO_REPLICA) : List.of(REPLICA)) {
                long startNanos = System.nanoTime();
                List<Response> responses = Crowd.send(List.of(cluster.url(node)), each.requests());
                System.out.printf(
                        "%s, %s, n%d: %s, %s MiB, %d ms%n",
                        route,
                        each.name(),
                        node + 1,
                        countByStatus(responses),
                        residentMiB(cluster),
                        (System.nanoTime() - startNanos) / 1_000_000);

                assertThat(responses)
                        .filteredOn(response -> !isResultOrOverloaded(response, each))
                        .isEmpty();
                assertThat(residentMiB(cluster)).allMatch(resident -> resident < MEMORY_MIB);
                if (each.mustSucceed()) {
                    assertSucceeds(cluster, node, each.requests().apply(-1 - node));
                }
            }
            for (int node = 0; node < NODES; node++) {
                assertSucceeds(
                        cluster,
                        node,
                        new Request("DELETE", "/v1/kv/b/small", Map.of(), new byte[0]));
            }
        } finally {
            restartCrashedNodes(cluster);
        }
    }

    /** Deletes are left out, because later cases need what they would delete. */
    private static void checkMixed(PartitionableCluster cluster, LargestRequests requests)
            throws Exception {
        List<Case> cases =
                Stream.concat(
                                routes().stream()
                                        .filter(route -> !route.startsWith("DELETE"))
                                        .flatMap(route -> requests.casesOf(route).stream()),
                                requests.dynamoCases().stream())
                        .filter(Case::mustSucceed)
                        .toList();
        Case mixed = new Case("mixed", true, i -> cases.get(i % cases.size()).requests().apply(i));
        String url = cluster.url(REPLICA);
        try (WaitingCrowd waiting = new WaitingCrowd(url)) {
            assertSucceeds(cluster, REPLICA, WaitingCrowd.LOCK_REQUEST);
            waiting.fill();
            List<Response> responses = Crowd.send(List.of(url), mixed.requests());
            System.out.printf(
                    "mixed, beside %s: %s, %s MiB%n",
                    waiting, countByStatus(responses), residentMiB(cluster));

            assertThat(responses)
                    .filteredOn(response -> !isResultOrOverloaded(response, mixed))
                    .isEmpty();
            assertThat(responses).anyMatch(response -> response.status() < 300);
            assertThat(residentMiB(cluster)).allMatch(resident -> resident < MEMORY_MIB);
            for (Case each : cases) {
                assertSucceeds(cluster, REPLICA, each.requests().apply(-5));
            }
        } finally {
            restartCrashedNodes(cluster);
        }
    }

    private static Map<Integer, Long> countByStatus(List<Response> responses) {
        return responses.stream()
                .collect(
                        Collectors.groupingBy(
                                Response::status, TreeMap::new, Collectors.counting()));
    }

    private static boolean isResultOrOverloaded(Response response, Case each) {
        int status = response.status();
        return (status >= 200 && status < (each.mustSucceed() ? 400 : 500))
                || status == 409
                || isOverloaded(response);
    }

    private static boolean isOverloaded(Response response) {
        return response.status() == 429 || response.error().contains("ThrottlingException");
    }

    /** Hints and repairs may still be using memory. */
    private static void assertSucceeds(PartitionableCluster cluster, int node, Request request)
            throws InterruptedException {
        Response response =
                Crowd.sendAlone(cluster.url(node), request, RouteLimitsTest::isOverloaded);
        assertThat(response.status())
                .as("%s %s: %s", request.method(), request.target(), response)
                .isBetween(200, 399);
    }

    /** Without the mapped files, which the kernel can evict. */
    private static List<Long> residentMiB(PartitionableCluster cluster) throws IOException {
        List<Long> sizes = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            Path status = Path.of("/proc/" + requireNonNull(cluster.process(node)).pid(), "status");
            assertThat(status).as("n%d is alive", node + 1).exists();
            sizes.add(
                    Files.readAllLines(status).stream()
                                    .filter(line -> line.startsWith("RssAnon"))
                                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                                    .sum()
                            >> 10);
        }
        return sizes;
    }

    private static boolean isServing(PartitionableCluster cluster, int node)
            throws InterruptedException {
        return Crowd.sendOnce(
                                cluster.url(node),
                                new Request("GET", "/health/live", Map.of(), new byte[0]))
                        .status()
                != 0;
    }

    /** Lets the remaining cases say something. */
    private static void restartCrashedNodes(PartitionableCluster cluster)
            throws InterruptedException {
        List<Integer> crashed = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            if (!isServing(cluster, node)) {
                crashed.add(node);
            }
        }
        crashed.forEach(cluster::kill);
        crashed.forEach(cluster::launch);
        crashed.forEach(node ->
                assertThat(requireNonNull(cluster.process(node)).nextLine()).startsWith("ready "));
    }
}
