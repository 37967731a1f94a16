package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.monitor.MetricsScrape;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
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
import tools.jackson.databind.JsonNode;

/** Tests nodes whose data directories are copied or lost, or whose addresses change. */
@Tag("ci")
class IdentityProcessesTest {

    @TempDir private Path directory;

    private final List<NodeUnderTest> started = new ArrayList<>();
    private final List<Integer> httpPorts = NodeUnderTest.freePorts(6);
    private final List<Integer> peerPorts = NodeUnderTest.freePorts(6);

    @AfterEach
    void close() {
        started.forEach(NodeUnderTest::close);
    }

    /** Starts a node with the named data directory and the ports at the given index. */
    private NodeUnderTest launch(String data, String id, int portIndex, String... options) {
        List<String> arguments = new ArrayList<>(List.of("serve", "--id", id));
        arguments.addAll(List.of("--data", directory.resolve(data).toString()));
        arguments.addAll(List.of("--http", "127.0.0.1:" + httpPorts.get(portIndex)));
        arguments.addAll(List.of("--peer", "127.0.0.1:" + peerPorts.get(portIndex)));
        arguments.addAll(List.of(options));
        NodeUnderTest node = NodeUnderTest.start(directory, arguments.toArray(new String[0]));
        started.add(node);
        return node;
    }

    /** Returns the {@code --cluster} value for n1, n2, … with the ports at these indexes. */
    private String clusterOption(int... portIndexes) {
        return String.join(
                ",",
                IntStream.range(0, portIndexes.length)
                        .mapToObj(
                                i -> "n" + (i + 1) + "=127.0.0.1:" + peerPorts.get(portIndexes[i]))
                        .toList());
    }

    private static void awaitReady(NodeUnderTest... nodes) {
        for (NodeUnderTest node : nodes) {
            assertThat(node.nextLine()).startsWith("ready ");
        }
    }

    private static void stop(NodeUnderTest... nodes) {
        List.of(nodes).forEach(NodeUnderTest::terminate);
        for (NodeUnderTest node : nodes) {
            assertThat(node.exitStatus()).isZero();
        }
    }

    private ApiClient client(int portIndex) {
        return new ApiClient("http://127.0.0.1:" + httpPorts.get(portIndex));
    }

    private ApiClient.ApiResponse put(
            int portIndex, String key, String value, Map<String, String> headers) {
        Map<String, String> allHeaders = new TreeMap<>(headers);
        allHeaders.put("Content-Type", "text/plain");

        return client(portIndex)
                .request(
                        "PUT",
                        "/v1/kv/b/" + key,
                        allHeaders,
                        value.getBytes(StandardCharsets.UTF_8));
    }

    private String get(int portIndex, String path) {
        byte[] body = client(portIndex).request("GET", path, Map.of(), null).body();
        return new String(body, StandardCharsets.UTF_8);
    }

    private JsonNode document(int portIndex, String path) {
        return ResponseJson.parse(client(portIndex).get(path).requireSuccess().body());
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
    void directoryRestoredFromCopyLosesNoLaterWrites() {
        String initialMembers = clusterOption(0, 1);
        NodeUnderTest n1 = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest n2 = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(n1, n2);
        String context = Objects.requireNonNull(put(0, "k", "monday", Map.of()).context());
        stop(n1, n2);
        copy("one", "copy");
        n1 = launch("one", "n1", 0);
        n2 = launch("two", "n2", 1);
        awaitReady(n1, n2);
        put(0, "k", "tuesday", Map.of("Coterie-Context", context));
        stop(n1, n2);

        n1 = launch("copy", "n1", 0);
        n2 = launch("two", "n2", 1);
        awaitReady(n1, n2);
        assertThat(put(0, "k", "IMPORTANT", Map.of()).status()).isEqualTo(204);

        assertThat(get(1, "/v1/kv/b/k")).contains("IMPORTANT", "tuesday");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void copyStartedWhileOriginalRunsIsRejectedAsDuplicate() {
        String initialMembers = clusterOption(0, 1);
        NodeUnderTest n1 = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest n2 = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(n1, n2);
        // Pause the node to mimic a volume snapshot,
        // since a running node replaces files during the copy.
        n2.pause();
        copy("two", "copy");
        n2.resume();

        NodeUnderTest duplicate = launch("copy", "n2", 2);

        assertThat(duplicate.exitStatus()).isEqualTo(1);
        assertThat(duplicate.stderr()).contains("node n2 is already running");
        PartitionableCluster.await(
                "n1 has logged the duplicate",
                () -> n1.stderr().contains("node n2 is already running"));
        assertThat(put(1, "k", "v", Map.of("Coterie-W", "all")).status()).isEqualTo(204);
    }

    /** The second cluster's n2 takes over the address of the first cluster's n2. */
    @Test
    @Tag("long")
    @Tag("end-to-end")
    void clustersBootstrappedWithSameMemberIdsRejectEachOther() {
        NodeUnderTest firstClusterN1 = launch("ours1", "n1", 0, "--cluster", clusterOption(0));
        NodeUnderTest secondClusterN1 = launch("theirs1", "n1", 1, "--cluster", clusterOption(1));
        awaitReady(firstClusterN1, secondClusterN1);
        NodeUnderTest joiner = launch("ours2", "n2", 2, "--join", "127.0.0.1:" + peerPorts.get(0));
        NodeUnderTest secondClusterN2 =
                launch("theirs2", "n2", 3, "--join", "127.0.0.1:" + peerPorts.get(1));
        awaitReady(joiner, secondClusterN2);
        assertThat(document(0, "/v1/cluster").path("cluster"))
                .isNotEqualTo(document(1, "/v1/cluster").path("cluster"));
        PartitionableCluster.await(
                "both have joined", () -> isActive(0, "n2") && isActive(1, "n2"));
        stop(joiner, secondClusterN2);

        NodeUnderTest moved = launch("theirs2", "n2", 2);
        awaitReady(moved);

        PartitionableCluster.await(
                "the two clusters have made contact",
                () -> firstClusterN1.stderr().contains("belongs to cluster"));
        assertThat(put(0, "k", "a secret", Map.of("Coterie-W", "one")).status()).isEqualTo(204);
        assertThat(client(2).get("/v1/kv/b/k?replica=n2").status()).isEqualTo(404);
        PartitionableCluster.await(
                "n2's own cluster reaches its new address",
                () -> put(1, "k", "known", Map.of("Coterie-W", "all")).status() == 204);
    }

    private boolean isActive(int portIndex, String id) {
        for (JsonNode member : document(portIndex, "/v1/cluster").path("members")) {
            if (member.path("id").asString().equals(id)) {
                return member.path("state").asString().equals("active");
            }
        }
        return false;
    }

    @Test
    void clusterResumesAfterAllAddressesChange() {
        String before = clusterOption(0, 1, 2);
        awaitReady(
                launch("one", "n1", 0, "--cluster", before),
                launch("two", "n2", 1, "--cluster", before),
                launch("three", "n3", 2, "--cluster", before));
        put(0, "k", "v", Map.of());
        stop(started.toArray(new NodeUnderTest[0]));

        String after = clusterOption(3, 4, 5);
        awaitReady(
                launch("one", "n1", 3, "--cluster", after),
                launch("two", "n2", 4, "--cluster", after),
                launch("three", "n3", 5, "--cluster", after));

        PartitionableCluster.await(
                "the nodes have reconnected", () -> get(3, "/v1/kv/b/k").equals("v"));
        PartitionableCluster.await(
                "the metadata has the new addresses", () -> hasPeerPorts(3, 3, 4, 5));
        stop(started.toArray(new NodeUnderTest[0]));

        // A copy votes only once it has met every member, but n2 and n3 are only told of n1.
        List.of("one", "two", "three").forEach(name -> copy(name, name + "-copy"));
        String contact = "--join=127.0.0.1:" + peerPorts.get(0);
        awaitReady(
                launch("one-copy", "n1", 0),
                launch("two-copy", "n2", 1, contact),
                launch("three-copy", "n3", 2, contact));
        PartitionableCluster.await("the copies have met", () -> hasPeerPorts(0, 0, 1, 2));

        started.getLast().kill();
        awaitReady(launch("new-disk", "n3", 5, contact));
        PartitionableCluster.await(
                "n3 has its data at its new address",
                () -> hasPeerPorts(0, 5) && get(0, "/v1/kv/b/k?replica=n3").equals("v"));
    }

    /** The procedure in docs/sizing.md. */
    @Test
    void replacingARunningNodeChangesItsShardsAndKeepsItsOnlyCopies() {
        String members = "--cluster=" + clusterOption(0, 1, 2);
        NodeUnderTest old = launch("old", "n3", 2, members, "--storage.shards=3");
        awaitReady(launch("one", "n1", 0, members), launch("two", "n2", 1, members), old);
        List<String> keys = writeSingleCopiesToN3();
        String value = get(0, "/v1/kv/b/" + keys.getFirst() + "?replica=n3");
        run("put", "b", "strong", "kept", "--strong").assertSuccess();
        stop(old);
        old = launch("old", "n3", 2, "--storage.shards=1");
        awaitReady(old);
        assertThat(run("status", "--wait-safe", "2m").assertSuccess())
                .contains("health: safe", "n3 has a data directory with 3 shards");

        awaitReady(
                launch(
                        "new",
                        "n4",
                        3,
                        "--join=127.0.0.1:" + peerPorts.get(0),
                        "--replace=n3",
                        "--storage.shards=1"));

        assertThat(old.exitStatus()).isZero();
        assertThat(run("status", "--wait-safe", "2m").assertSuccess()).doesNotContain("shards");
        assertThat(get(0, "/v1/kv/b/" + keys.getFirst() + "?replica=n4")).isEqualTo(value);
        assertThat(get(3, "/v1/strong/b/strong")).isEqualTo("kept");
    }

    @Test
    void aReplacedDirectoryStaysOutAndItsKeysCanBeRecovered() throws IOException {
        String members = "--cluster=" + clusterOption(0, 1, 2);
        String contact = "--join=127.0.0.1:" + peerPorts.get(0);
        NodeUnderTest n1 = launch("one", "n1", 0, members);
        NodeUnderTest n2 = launch("two", "n2", 1, members);
        NodeUnderTest old = launch("old", "n3", 2, members, "--storage.shards=2");
        awaitReady(n1, n2, old);
        PartitionableCluster.await("n3 has registered its directory", () -> hasRegistered("old"));
        List<String> keys = writeSingleCopiesToN3();
        old.kill();
        List.of("moved", "joining", "bootstrapping", "damaged").forEach(name -> copy("old", name));
        PartitionableCluster.await(
                "n1 misses n3",
                () -> !document(0, "/v1/cluster").at("/members/2/reachable").asBoolean());

        NodeUnderTest mistyped = launch("new", "n3", 3, contact, "--standby");
        assertThat(mistyped.exitStatus()).isEqualTo(1);
        assertThat(mistyped.stderr()).contains("n3 is already a member, and is not a standby");
        NodeUnderTest successor = launch("new", "n3", 3, contact);
        awaitReady(successor);
        for (NodeUnderTest peer : List.of(n1, n2)) {
            PartitionableCluster.await(
                    "the takeover is logged",
                    () -> peer.stderr().contains("has taken the place of"));
        }
        assertThat(run("status").assertSuccess())
                .containsOnlyOnce("takeover: ")
                .contains("takeover: n3");
        assertThat(directory.resolve("old/coterie.folder"))
                .content()
                .contains(
                        "folder "
                                + document(0, "/v1/cluster")
                                        .at("/members/2/takeover/replaced/0")
                                        .asString()
                                + "\n");

        assertReplaced(launch("old", "n3", 2, contact));
        assertKeysAreRecovered(keys.get(0), keys.get(1));

        stop(successor);
        assertReplaced(launch("moved", "n3", 4));
        Files.delete(directory.resolve("joining/coterie.agreement"));
        assertReplaced(launch("joining", "n3", 2, contact));
        Files.delete(directory.resolve("bootstrapping/coterie.agreement"));
        assertReplaced(launch("bootstrapping", "n3", 2, members));
        assertThat(hasPeerPorts(0, 0, 1, 3)).isTrue();

        stop(n1, n2);
        assertReplaced(launch("old", "n3", 2));
        assertReplaced(launch("joining", "n3", 2, contact));
        assertThat(CliResult.run("recover", "--data", path("one"), "--data", path("damaged")).err())
                .contains("the place of n3's: omit it");
        assertDamageIsReported();
    }

    @Test
    void startOnAnUnmountedVolumeIsUndoneWithTheFlagThatTheRefusalNames() throws IOException {
        String members = "--cluster=" + clusterOption(0, 1, 2);
        String contact = "--join=127.0.0.1:" + peerPorts.get(0);
        NodeUnderTest real = launch("volume", "n3", 2, members);
        awaitReady(launch("one", "n1", 0, members), launch("two", "n2", 1, members), real);
        PartitionableCluster.await("n3 has registered", () -> hasRegistered("volume"));
        String key = writeSingleCopiesToN3().getFirst();
        stop(real);
        NodeUnderTest empty = launch("mount-point", "n3", 2, contact);
        awaitReady(empty);
        PartitionableCluster.await("it has taken over", () -> hasRegistered("mount-point"));
        stop(empty);

        NodeUnderTest refused = launch("volume", "n3", 2, contact);
        assertReplaced(refused);
        String flag = refused.stderr().replaceAll("(?s).*(--readmit) (\\w+).*", "$1=$2");
        NodeUnderTest stillUnmounted = launch("empty", "n3", 2, contact, flag);
        assertThat(stillUnmounted.exitStatus()).isEqualTo(1);
        assertThat(stillUnmounted.stderr()).contains("check that its disk is mounted");
        NodeUnderTest readmitted = launch("volume", "n3", 2, contact, flag);
        awaitReady(readmitted);

        run("status", "--wait-safe", "2m").assertSuccess();
        assertThat(get(0, "/v1/kv/b/" + key + "?replica=n3")).contains("old");
        PartitionableCluster.await("it has registered again", () -> hasRegistered("volume"));
        stop(readmitted);
        assertReplaced(launch("mount-point", "n3", 2, contact));
        String label = Files.readString(directory.resolve("volume/coterie.folder"));
        awaitReady(launch("volume", "n3", 2, contact, flag));
        assertThat(directory.resolve("volume/coterie.folder")).hasContent(label);
    }

    @Test
    void copyFromBeforeAPurgeExitsUntilTheRiskIsAccepted() {
        String[] options = {
            "--cluster=" + clusterOption(0, 1),
            "--partitions=8",
            "--hints.max-age=1s",
            "--tombstones.min-age=2s",
            "--anti-entropy.interval=1s"
        };
        NodeUnderTest n2 = launch("two", "n2", 1, options);
        NodeUnderTest n1 = launch("one", "n1", 0, options);
        awaitReady(n1, n2);
        assertThat(put(0, "k", "deleted", Map.of("Coterie-W", "all")).status()).isEqualTo(204);
        stop(n2);
        copy("two", "copy");
        n2 = launch("two", "n2", 1, options);
        awaitReady(n2);
        run("delete", "b", "k").assertSuccess();
        PartitionableCluster.await(
                "both have purged the tombstone", () -> hasPurged(0) && hasPurged(1));
        stop(n2);

        String flag = "";
        for (int start = 0; start < 2; start++) {
            NodeUnderTest copy = launch("copy", "n2", 1, options);
            assertThat(copy.exitStatus()).isEqualTo(3);
            assertThat(copy.stderr()).contains("could bring deleted keys back", "--join");
            flag = copy.stderr().replaceAll("(?s).*(--accept-old-copy) (\\w+).*", "$1=$2");
        }

        assertThat(client(0).get("/v1/kv/b/k?replica=n1").status()).isEqualTo(404);
        assertThat(directory.resolve("copy/shard-0")).isNotEmptyDirectory();

        stop(n1);
        NodeUnderTest alone = launch("copy", "n2", 1, options);
        assertThat(alone.exitStatus()).isEqualTo(3);
        assertThat(alone.stderr()).contains("no member has responded", flag.replace('=', ' '));
        n1 = launch("one", "n1", 0, options);

        options[1] = flag;
        NodeUnderTest accepted = launch("copy", "n2", 1, options);
        awaitReady(n1, accepted);
        assertThat(run("status").out())
                .contains("n2 was started from an old copy with --accept-old-copy");
        assertThat(accepted.stderr()).contains("serves because of --accept-old-copy");
        PartitionableCluster.await(
                "the deleted key is back",
                () -> client(0).get("/v1/kv/b/k?replica=n1").status() == 200);
    }

    private boolean hasPurged(int portIndex) {
        MetricsScrape metrics = MetricsScrape.of(get(portIndex, "/metrics"));
        return metrics.sum("coterie_events_total", "\"tombstone-collected\"") > 0;
    }

    /** On an overloaded machine, a node stops waiting for that before it is ready. */
    private boolean hasRegistered(String data) {
        try {
            String label = Files.readString(directory.resolve(data + "/coterie.folder"));
            byte[] log = Files.readAllBytes(directory.resolve(data + "/coterie.agreement"));
            return HexFormat.of()
                    .formatHex(log)
                    .contains(label.replaceAll("(?s).*\nfolder (\\w+).*", "$1"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<String> writeSingleCopiesToN3() {
        List<String> keys =
                IntStream.range(0, 100)
                        .mapToObj(i -> "k" + i)
                        .filter(key ->
                                document(0, "/v1/cluster/preference-list?bucket=b&key=" + key)
                                        .at("/primaries/0")
                                        .toString()
                                        .contains("n3"))
                        .limit(2)
                        .toList();
        keys.forEach(key -> putSingleCopy(key, "old"));
        return keys;
    }

    private void putSingleCopy(String key, String value) {
        PartitionableCluster.await(
                "n3 stores " + key,
                () ->
                        put(
                                                0,
                                                key,
                                                value,
                                                Map.of(
                                                        "Coterie-N",
                                                        "1",
                                                        "Coterie-Quorum",
                                                        "strict",
                                                        "Coterie-Overwrite",
                                                        "true"))
                                        .status()
                                == 204);
    }

    private static void assertReplaced(NodeUnderTest node) {
        assertThat(node.exitStatus()).isEqualTo(3);
        assertThat(node.stderr()).contains("export-all --from-data");
    }

    private void assertKeysAreRecovered(String lost, String rewritten) throws IOException {
        PartitionableCluster.await(
                "the key reads as absent", () -> client(0).get("/v1/kv/b/" + lost).status() == 404);
        put(0, rewritten, "new", Map.of()).requireSuccess();
        Map<Path, Integer> before = hashesOfFiles("old");

        run("export-all", path("dump"), "--from-data", path("old")).assertSuccess();
        CliResult imported = run("import", "b", path("dump/1-b.jsonl"), "--only-missing");

        imported.assertSuccess();
        assertThat(imported.err()).contains("1 stored", "1 skipped", "keys that were deleted");
        assertThat(get(0, "/v1/kv/b/" + lost)).contains("old");
        assertThat(get(0, "/v1/kv/b/" + rewritten)).isEqualTo("new");
        assertThat(hashesOfFiles("old")).isEqualTo(before);
        assertThat(directory.resolve("dump")).isDirectoryNotContaining("glob:**.zip*");
        assertThat(run("export-all", path("none"), "--from-data", path("one")).err())
                .contains("is in use");
    }

    private void assertDamageIsReported() throws IOException {
        Files.move(directory.resolve("damaged/shard-0"), directory.resolve("lost"));
        Files.write(directory.resolve("damaged/shard-1/data.mdb"), new byte[1 << 16]);
        CliResult result = run("export-all", path("rest"), "--from-data", path("damaged"));
        assertThat(result.status()).isEqualTo(1);
        assertThat(directory.resolve("rest/omitted.txt"))
                .as(result.err())
                .content()
                .contains("shard-0 is missing", "shard-1 is corrupt");
    }

    private Map<Path, Integer> hashesOfFiles(String data) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory.resolve(data))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return hashes;
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private CliResult run(String... arguments) {
        return CliResult.run(
                Stream.concat(
                                Stream.of(arguments),
                                Stream.of("--url=http://127.0.0.1:" + httpPorts.get(0)))
                        .toArray(String[]::new));
    }

    private boolean hasPeerPorts(int through, int... portIndexes) {
        String cluster = get(through, "/v1/cluster");
        return IntStream.of(portIndexes)
                .allMatch(index -> cluster.contains("127.0.0.1:" + peerPorts.get(index)));
    }

    /**
     * The peers are not given the new address, and {@code --cluster} also lists a node that is not
     * a member.
     */
    @Test
    void nodeRestartedAtNewAddressIsReachedByPeers() {
        String initialMembers = clusterOption(0, 1);
        NodeUnderTest n1 = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest n2 = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(n1, n2);
        stop(n2);

        n2 =
                launch(
                        "two",
                        "n2",
                        3,
                        "--cluster",
                        initialMembers + ",n9=127.0.0.1:" + peerPorts.get(4));
        awaitReady(n2);

        assertThat(n2.stderr()).contains("--cluster is used only to locate members");
        PartitionableCluster.await(
                "n2 stores writes at its new address",
                () -> put(0, "k", "v", Map.of("Coterie-W", "all")).status() == 204);
    }

    /**
     * n2 loses its disk. It starts first with the current members in {@code --cluster}, then with
     * the initial ones.
     */
    @Test
    @Tag("long")
    @Tag("end-to-end")
    void memberWithEmptyDirectoryDoesNotBootstrapSecondCluster() {
        String initialMembers = clusterOption(0, 1);
        NodeUnderTest n1 = launch("one", "n1", 0, "--cluster", initialMembers);
        NodeUnderTest n2 = launch("two", "n2", 1, "--cluster", initialMembers);
        awaitReady(n1, n2);
        NodeUnderTest n3 = launch("three", "n3", 2, "--join", "127.0.0.1:" + peerPorts.get(0));
        awaitReady(n3);
        PartitionableCluster.await("n3 has joined", () -> isActive(0, "n3"));
        n2.close();

        NodeUnderTest withCurrentMembers =
                launch("empty", "n2", 1, "--cluster", clusterOption(0, 1, 2));
        PartitionableCluster.await(
                "a peer has rejected n2",
                () -> withCurrentMembers.stderr().contains("belongs to cluster"));
        PartitionableCluster.await(
                "n2 reports why it is not ready",
                () -> get(1, "/health/ready").contains("belongs to cluster"));
        withCurrentMembers.close();

        n1.close();
        NodeUnderTest withInitialMembers = launch("wiped", "n2", 1, "--cluster", initialMembers);
        assertThat(withInitialMembers.exitStatus()).isEqualTo(1);
        assertThat(withInitialMembers.stderr())
                .contains("its cluster is not new", "disk is mounted", "--join");
        NodeUnderTest restarted = launch("wiped", "n2", 1, "--cluster", initialMembers);
        assertThat(restarted.exitStatus()).as("started again by a supervisor").isEqualTo(1);
    }

    @Test
    void clusterOptionWarnsOnlyIfItDiffersFromCurrentMembers() {
        NodeUnderTest n1 = launch("one", "n1", 0, "--cluster", clusterOption(0));
        awaitReady(n1);
        NodeUnderTest n2 = launch("two", "n2", 1, "--join", "127.0.0.1:" + peerPorts.get(0));
        awaitReady(n2);
        PartitionableCluster.await("n2 has joined", () -> isActive(0, "n2"));
        stop(n1);
        n1 = launch("one", "n1", 0, "--cluster", clusterOption(0));
        awaitReady(n1);
        assertThat(n1.stderr()).contains("it lacks the members [n2]");
        stop(n1);

        n1 = launch("one", "n1", 0, "--cluster", clusterOption(0, 1));

        awaitReady(n1);
        assertThat(n1.stderr()).doesNotContain("--cluster is used only to locate members");
    }

    /**
     * If the node started, it would run as a single-node cluster, with no peer to correct its
     * metadata.
     */
    @Test
    void nodeWithOutdatedSingleMemberMetadataFailsToStart() throws IOException {
        NodeUnderTest n1 = launch("one", "n1", 0, "--cluster", clusterOption(0));
        awaitReady(n1);
        stop(n1);
        Path metadataLog = directory.resolve("one/coterie.agreement");
        byte[] before = Files.readAllBytes(metadataLog);
        n1 = launch("one", "n1", 0);
        awaitReady(n1);
        NodeUnderTest n2 = launch("two", "n2", 1, "--join", "127.0.0.1:" + peerPorts.get(0));
        awaitReady(n2);
        PartitionableCluster.await("n2 has joined", () -> isActive(0, "n2"));
        stop(n1);
        Files.write(metadataLog, before);

        NodeUnderTest restarted = launch("one", "n1", 0);

        assertThat(restarted.exitStatus()).isEqualTo(1);
        assertThat(restarted.stderr()).contains("predates the join of [n2]");
        Files.delete(metadataLog);
        // The only voter has lost its log, so the node accepts requests, but has no ring lease.
        NodeUnderTest rejoined = launch("one", "n1", 0, "--join", "127.0.0.1:" + peerPorts.get(1));
        PartitionableCluster.await(
                "n1 accepts requests", () -> rejoined.stderr().contains("Not ready"));
        assertThat(isActive(0, "n2")).isTrue();
    }

    @Test
    void onlyMemberFailsToStartWhenShardsAreMissing() throws IOException {
        NodeUnderTest n1 = launch("one", "n1", 0, "--cluster", clusterOption(0));
        awaitReady(n1);
        stop(n1);
        Files.move(directory.resolve("one/shard-0"), directory.resolve("lost"));

        NodeUnderTest restarted = launch("one", "n1", 0);

        assertThat(restarted.exitStatus()).isEqualTo(1);
        assertThat(restarted.stderr())
                .contains("shards are missing: shard-0.", "mounted", "only copy")
                .doesNotContain("empty");
    }

    @Test
    void newlyJoinedNodeServesStrictRequestsOnceReady() {
        awaitReady(launch("one", "n1", 0, "--cluster", clusterOption(0)));
        NodeUnderTest joiner = launch("two", "n2", 1, "--join", "127.0.0.1:" + peerPorts.get(0));
        awaitReady(joiner);

        Map<String, String> strict = Map.of("Coterie-Quorum", "strict", "Coterie-W", "one");
        assertThat(put(1, "k", "v", strict).status()).isEqualTo(204);
    }
}
