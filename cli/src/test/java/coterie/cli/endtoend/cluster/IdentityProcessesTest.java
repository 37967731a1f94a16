package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes whose directories are copied, and whose machines get other addresses. */
@Tag("ci")
class IdentityProcessesTest {

    @TempDir private Path directory;

    private final List<NodeUnderTest> started = new ArrayList<>();
    private final List<Integer> http = NodeUnderTest.freePorts(6);
    private final List<Integer> peers = NodeUnderTest.freePorts(6);

    @AfterEach
    void close() {
        started.forEach(NodeUnderTest::close);
    }

    /** Runs a node from a directory of that name, at the ports of that place. */
    private NodeUnderTest launch(String data, String id, int place, String... how) {
        List<String> arguments = new ArrayList<>(List.of("serve", "--id", id));
        arguments.addAll(List.of("--data", directory.resolve(data).toString()));
        arguments.addAll(List.of("--http", "127.0.0.1:" + http.get(place)));
        arguments.addAll(List.of("--peer", "127.0.0.1:" + peers.get(place)));
        arguments.addAll(List.of(how));
        NodeUnderTest node = NodeUnderTest.start(directory, arguments.toArray(new String[0]));
        started.add(node);
        return node;
    }

    /** Founders n1, n2, … at these places. */
    private String list(int... places) {
        return String.join(
                ",",
                IntStream.range(0, places.length)
                        .mapToObj(i -> "n" + (i + 1) + "=127.0.0.1:" + peers.get(places[i]))
                        .toList());
    }

    private static void awaitReady(NodeUnderTest... nodes) {
        for (NodeUnderTest node : nodes) {
            assertThat(node.line()).startsWith("ready ");
        }
    }

    private static void stop(NodeUnderTest... nodes) {
        List.of(nodes).forEach(NodeUnderTest::terminate);
        for (NodeUnderTest node : nodes) {
            assertThat(node.exitStatus()).isZero();
        }
    }

    private ApiClient client(int place) {
        return new ApiClient("http://127.0.0.1:" + http.get(place));
    }

    private ApiClient.ApiResponse put(
            int place, String key, String value, Map<String, String> headers) {
        Map<String, String> all = new TreeMap<>(headers);
        all.put("Content-Type", "text/plain");

        return client(place)
                .request("PUT", "/v1/kv/b/" + key, all, value.getBytes(StandardCharsets.UTF_8));
    }

    private String get(int place, String path) {
        byte[] body = client(place).request("GET", path, Map.of(), null).body();
        return new String(body, StandardCharsets.UTF_8);
    }

    private JsonNode document(int place, String path) {
        return ResponseJson.parse(client(place).get(path).successful().body());
    }

    private void copy(String from, String to) {
        Path source = directory.resolve(from);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, directory.resolve(to).resolve(source.relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aDirectoryPutBackFromACopyLosesNothingThatIsWrittenFromThenOn() {
        String initialMembers = list(0, 1);
        NodeUnderTest one = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest two = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(one, two);
        String context = Objects.requireNonNull(put(0, "k", "monday", Map.of()).context());
        stop(one, two);
        copy("one", "copy");
        one = launch("one", "n1", 0);
        two = launch("two", "n2", 1);
        awaitReady(one, two);
        put(0, "k", "tuesday", Map.of("Coterie-Context", context));
        stop(one, two);

        one = launch("copy", "n1", 0);
        two = launch("two", "n2", 1);
        awaitReady(one, two);
        assertThat(put(0, "k", "IMPORTANT", Map.of()).status()).isEqualTo(204);

        assertThat(get(1, "/v1/kv/b/k")).contains("IMPORTANT", "tuesday");
    }

    @Test
    void aCopyThatIsStartedBesideTheOriginalIsRejectedByName() {
        String initialMembers = list(0, 1);
        NodeUnderTest one = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest two = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(one, two);
        // As a volume's snapshot does, since a running node replaces files while they are copied.
        two.pause();
        copy("two", "copy");
        two.resume();

        NodeUnderTest second = launch("copy", "n2", 2);

        assertThat(second.exitStatus()).isEqualTo(1);
        assertThat(second.errors()).contains("node n2 is already running");
        PartitionableCluster.await(
                "n1 has logged it", () -> one.errors().contains("node n2 is already running"));
        assertThat(put(1, "k", "v", Map.of("Coterie-W", "all")).status()).isEqualTo(204);
    }

    /** The address of the one's n2 is given to the other's. */
    @Test
    void clustersThatWereFoundedByTheSameListNeverMix() {
        NodeUnderTest ours = launch("ours1", "n1", 0, "--cluster", list(0));
        NodeUnderTest theirs = launch("theirs1", "n1", 1, "--cluster", list(1));
        awaitReady(ours, theirs);
        NodeUnderTest joined = launch("ours2", "n2", 2, "--join", "127.0.0.1:" + peers.get(0));
        NodeUnderTest other = launch("theirs2", "n2", 3, "--join", "127.0.0.1:" + peers.get(1));
        awaitReady(joined, other);
        assertThat(document(0, "/v1/cluster").path("cluster"))
                .isNotEqualTo(document(1, "/v1/cluster").path("cluster"));
        PartitionableCluster.await(
                "both have joined", () -> isActive(0, "n2") && isActive(1, "n2"));
        stop(joined, other);

        NodeUnderTest moved = launch("theirs2", "n2", 2);
        awaitReady(moved);

        PartitionableCluster.await(
                "the strangers have met", () -> ours.errors().contains("belongs to cluster"));
        assertThat(put(0, "k", "a secret", Map.of("Coterie-W", "one")).status()).isEqualTo(204);
        assertThat(client(2).get("/v1/kv/b/k?replica=n2").status()).isEqualTo(404);
        PartitionableCluster.await(
                "its own cluster finds it there",
                () -> put(1, "k", "known", Map.of("Coterie-W", "all")).status() == 204);
    }

    private boolean isActive(int place, String id) {
        for (JsonNode member : document(place, "/v1/cluster").path("members")) {
            if (member.path("id").asText().equals(id)) {
                return member.path("state").asText().equals("active");
            }
        }
        return false;
    }

    @Test
    void aClusterWhoseAddressesHaveAllChangedGoesOn() {
        String before = list(0, 1, 2);
        awaitReady(
                launch("one", "n1", 0, "--cluster", before),
                launch("two", "n2", 1, "--cluster", before),
                launch("three", "n3", 2, "--cluster", before));
        put(0, "k", "v", Map.of());
        stop(started.toArray(new NodeUnderTest[0]));

        String after = list(3, 4, 5);
        awaitReady(
                launch("one", "n1", 3, "--cluster", after),
                launch("two", "n2", 4, "--cluster", after),
                launch("three", "n3", 5, "--cluster", after));

        PartitionableCluster.await("they find each other", () -> get(3, "/v1/kv/b/k").equals("v"));
        PartitionableCluster.await(
                "the new addresses are agreed on",
                () -> get(3, "/v1/cluster").contains("127.0.0.1:" + peers.get(5)));
    }

    /** Nobody has told the others; and the list names one who is no founder, out of habit. */
    @Test
    void aNodeThatComesFromAnotherAddressIsFoundThere() {
        String initialMembers = list(0, 1);
        NodeUnderTest one = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest two = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(one, two);
        stop(two);

        two = launch("two", "n2", 3, "--cluster", initialMembers + ",n9=127.0.0.1:" + peers.get(4));
        awaitReady(two);

        assertThat(two.errors()).contains("--cluster is used only to locate members");
        PartitionableCluster.await(
                "it takes part from there",
                () -> put(0, "k", "v", Map.of("Coterie-W", "all")).status() == 204);
    }

    /** Both have lost n2's disk; one is told of the members of now, the other of those of old. */
    @Test
    void whoseDirectoryIsEmptyFoundsNoSecondClusterBesideItsOwn() {
        String initialMembers = list(0, 1);
        NodeUnderTest one = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest two = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(one, two);
        NodeUnderTest three = launch("three", "n3", 2, "--join", "127.0.0.1:" + peers.get(0));
        awaitReady(three);
        PartitionableCluster.await("n3 has joined", () -> isActive(0, "n3"));
        two.close();

        NodeUnderTest toldOfNow = launch("empty", "n2", 1, "--cluster", list(0, 1, 2));
        PartitionableCluster.await(
                "they have met", () -> toldOfNow.errors().contains("belongs to cluster"));
        PartitionableCluster.await(
                "it says why it does not serve",
                () -> get(1, "/health/ready").contains("belongs to cluster"));
        toldOfNow.close();

        one.close();
        NodeUnderTest toldOfOld = launch("forgetful", "n2", 1, "--cluster", initialMembers);
        assertThat(toldOfOld.exitStatus()).isEqualTo(1);
        assertThat(toldOfOld.errors()).contains("its cluster is not new", "--join");
        NodeUnderTest again = launch("forgetful", "n2", 1, "--cluster", initialMembers);
        assertThat(again.exitStatus()).as("started again by a supervisor").isEqualTo(1);
    }

    @Test
    void aListThatIsPassedOverIsComparedWithTheMembersOfToday() {
        NodeUnderTest one = launch("one", "n1", 0, "--cluster", list(0));
        awaitReady(one);
        NodeUnderTest two = launch("two", "n2", 1, "--join", "127.0.0.1:" + peers.get(0));
        awaitReady(two);
        PartitionableCluster.await("n2 has joined", () -> isActive(0, "n2"));
        stop(one);
        one = launch("one", "n1", 0, "--cluster", list(0));
        awaitReady(one);
        assertThat(one.errors()).contains("it lacks the members [n2]");
        stop(one);

        one = launch("one", "n1", 0, "--cluster", list(0, 1));

        awaitReady(one);
        assertThat(one.errors()).doesNotContain("--cluster is used only to locate members");
    }

    /** It would go on as a cluster of one, and nobody could tell it better. */
    @Test
    void whoBelievesToBeAloneAgainstWhatItsDirectoryKnowsDoesNotServe() throws IOException {
        NodeUnderTest one = launch("one", "n1", 0, "--cluster", list(0));
        awaitReady(one);
        stop(one);
        Path metadataLog = directory.resolve("one/coterie.agreement");
        byte[] before = Files.readAllBytes(metadataLog);
        one = launch("one", "n1", 0);
        awaitReady(one);
        NodeUnderTest two = launch("two", "n2", 1, "--join", "127.0.0.1:" + peers.get(0));
        awaitReady(two);
        PartitionableCluster.await("n2 has joined", () -> isActive(0, "n2"));
        stop(one);
        Files.write(metadataLog, before);

        NodeUnderTest again = launch("one", "n1", 0);

        assertThat(again.exitStatus()).isEqualTo(1);
        assertThat(again.errors()).contains("predates the join of [n2]");
        Files.delete(metadataLog);
        awaitReady(launch("one", "n1", 0, "--join", "127.0.0.1:" + peers.get(1)));
        assertThat(isActive(0, "n2")).isTrue();
    }

    @Test
    void whoIsAloneAndHasLostShardsDoesNotServeWithoutThem() throws IOException {
        NodeUnderTest one = launch("one", "n1", 0, "--cluster", list(0));
        awaitReady(one);
        stop(one);
        Files.move(directory.resolve("one/shard-0"), directory.resolve("lost"));

        NodeUnderTest again = launch("one", "n1", 0);

        assertThat(again.exitStatus()).isEqualTo(1);
        assertThat(again.errors()).contains("shards are missing");
    }

    @Test
    void whoHasJustJoinedServesStrictRequestsAsSoonAsItIsReady() {
        awaitReady(launch("one", "n1", 0, "--cluster", list(0)));
        NodeUnderTest joined = launch("two", "n2", 1, "--join", "127.0.0.1:" + peers.get(0));
        awaitReady(joined);

        Map<String, String> strict = Map.of("Coterie-Quorum", "strict", "Coterie-W", "one");
        assertThat(put(1, "k", "v", strict).status()).isEqualTo(204);
    }
}
