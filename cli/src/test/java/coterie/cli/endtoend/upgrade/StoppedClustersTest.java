package coterie.cli.endtoend.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.await.Await;
import coterie.server.HostContext;
import coterie.server.directory.StartException;
import coterie.server.local.LocalCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.compressors.zstandard.ZstdCompressorInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that this build continues from the states in which a cluster of release 0.9.0 can stop.
 *
 * <p>{@code cli/src/test/python/record_stopped_clusters.py} recorded the data directories as {@code
 * kill -9} leaves them. A cluster named {@code held-0.N} is one of that release, which 0.9.0 then
 * ran with {@code upgrade.hold}, so its cluster version is still 0.N. The others are at version
 * 0.9. They share one archive, because their directories have most bytes in common.
 */
@Tag("ci")
class StoppedClustersTest {

    private static final String ARCHIVE = "/released/stopped-clusters.tar.zst";

    @TempDir private Path dir;

    private final Queue<Throwable> crashes = new ConcurrentLinkedQueue<>();
    private final List<LocalCluster> clusters = new ArrayList<>();
    private List<Path> salvagedByRelease = List.of();

    @AfterEach
    void stopClusters() throws IOException, InterruptedException {
        for (LocalCluster cluster : clusters) {
            cluster.stop();
        }
        assertThat(crashes).isEmpty();
        // A salvage and the repair after it could hide a misread.
        assertThat(salvagedShards()).isEqualTo(salvagedByRelease);
    }

    /** The directories have the newest label, beside metadata of version 0.1. */
    @Test
    void bootstrappedDirectoriesFormACluster() throws Exception {
        assertSettlesWithAllData(open("bootstrapped", 3), 3);
    }

    /**
     * The member begins with the snapshot of version 0.1, and learns the log from its first slot.
     */
    @Test
    void wipedInitialMemberIsRefilled() throws Exception {
        unpack("undecided-bucket", "expected.json", "data/n2", "data/n3");

        assertSettlesWithAllData(start(3), 3);
    }

    /** The upgrade cannot have the vote of n3, whose directory is gone. */
    @Test
    void wipedInitialMemberOfAHeldClusterIsRefilled() throws Exception {
        assertSettlesWithAllData(open("held-0.5-dead-voter", 3), 3);
    }

    /**
     * All intents were placed. An open transaction must have changed no key, and a committed one
     * all of them. The recorded requests end with the client's resend, which must take effect once.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "transaction-open",
                "transaction-committed",
                "held-0.8-transaction-open",
                "held-0.8-transaction-committed"
            })
    void interruptedTransactionIsAtomic(String name) throws Exception {
        assertSettlesWithAllData(open(name, 3), 3);
    }

    /** In the step "drop", the change has ended, but the old replicas still have their copies. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "join-begin",
                "join-switch",
                "join-drop",
                "held-0.8-join-begin",
                "held-0.8-join-switch",
                "held-0.8-join-drop"
            })
    void joinFinishes(String name) throws Exception {
        assertSettlesWithAllData(open(name, 4), 4);
    }

    /** The members have accepted n4, which has stored nothing yet, and does not return. */
    @ParameterizedTest
    @ValueSource(strings = {"join-accepted", "held-0.8-join-accepted"})
    void joinOfAMissingNodeIsCancelled(String name) throws Exception {
        List<String> urls = openWithoutLastMember(name, 3);
        new RecordedResponses(dir, urls).awaitRejection("needs its ring change to end");

        CliResult.run("cancel", "--url", urls.getFirst()).assertSuccess();

        assertSettlesWithAllData(urls, 3);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "leave-begin",
                "leave-switch",
                "held-0.8-leave-begin",
                "held-0.8-leave-switch"
            })
    void leaveFinishes(String name) throws Exception {
        assertSettlesWithAllData(open(name, 4).subList(0, 3), 3);
    }

    /** The directory of the last member is gone. As one of three members, it was also a voter. */
    @ParameterizedTest
    @CsvSource({"dead-member, 3", "held-0.5-dead-voter, 2"})
    void clusterServesOnceADeadMemberIsRemoved(String name, int survivors) throws Exception {
        List<String> urls = openWithoutLastMember(name, survivors);
        String dead = "n" + (survivors + 1);
        new RecordedResponses(dir, urls).awaitRejection("It needs [" + dead + "]");

        CliResult.run("remove", dead, "--force", "--url", urls.getFirst()).assertSuccess();

        assertSettlesWithAllData(urls, survivors);
    }

    /**
     * One node lacks the last entry of the log. Another has voted alone for one more, which sets
     * the properties of a bucket. That one may or may not be chosen.
     */
    @ParameterizedTest
    @ValueSource(strings = {"undecided-bucket", "held-0.8-undecided-bucket"})
    void nodesAtDifferentLogPositionsAgree(String name) throws Exception {
        List<String> urls = open(name, 3);

        assertSettlesWithAllData(urls, 3);
        assertThat(urls.stream().map(url -> new ApiClient(url).getJson("/v1/buckets")).distinct())
                .hasSize(1);
    }

    /**
     * Below version 0.8, only the damaged shards record a loss. The clusters of 0.7 have lost a
     * key, or all ranges, for each N up to 3. In "unassessed", n1 and n2 have lost their shards
     * while n3 was down, so they do not know yet what is lost.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "held-0.6-losses",
                "held-0.7-lost-keys",
                "held-0.7-lost-ranges",
                "held-0.7-lost-unassessed"
            })
    void oldLossesFailUntilTheyAreAccepted(String name) throws Exception {
        RecordedResponses responses = new RecordedResponses(dir, open(name, 3));

        responses.assertSectionsMatch("losses/kept");
        responses.assertLossesAreReportedAndFail("losses");
        responses.acceptLosses();

        responses.awaitSafe();
        responses.assertSectionsMatchExceptVersions("losses/kept");
        responses.assertLostKeysAreAbsent("losses");
    }

    /** A loss that stayed in its old form would block the join, or not reach the new replica. */
    @Test
    void oldLostKeysMoveWithTheirPartitions() throws Exception {
        RecordedResponses before = new RecordedResponses(dir, open("held-0.7-lost-keys", 3));
        before.awaitFinalUpgrade();
        before.assertLossesAreReportedAndFail("losses");
        clusters.getFirst().stop();

        List<String> urls = start(4);
        awaitMembers(urls, 4);

        RecordedResponses after = new RecordedResponses(dir, urls);
        after.assertSectionsMatch("losses/kept");
        after.assertLossesAreReportedAndFail("losses");
    }

    /** The section "released" has what the older release wrote, and "written" what 0.9.0 added. */
    private void assertSettlesWithAllData(List<String> urls, int members) throws IOException {
        RecordedResponses responses = new RecordedResponses(dir, urls);
        awaitMembers(urls, members);
        responses.awaitFinalUpgrade();
        // With fewer members than replicas, a cluster is never safe.
        if (members >= 3) {
            responses.awaitSafe();
        }
        responses.assertSectionsMatch("written");
        responses.assertSectionMatchesIfRecorded("released");
        for (String path : List.of("/v1/kv/recorded/new", "/v1/strong/recorded/new")) {
            PartitionableCluster.await(
                    path + " is written",
                    () ->
                            new ApiClient(urls.getLast())
                                            .request("PUT", path, Map.of(), new byte[1])
                                            .status()
                                    == 204);
        }
    }

    private static void awaitMembers(List<String> urls, int count) {
        List<String> expected = IntStream.rangeClosed(1, count).mapToObj(i -> "n" + i).toList();
        for (String url : urls) {
            ApiClient api = new ApiClient(url);
            PartitionableCluster.await(
                    url + " has no ring change, and the members " + expected,
                    () -> {
                        JsonNode cluster = api.getJson("/v1/cluster");
                        return !cluster.hasNonNull("change")
                                && cluster.path("dropping").isEmpty()
                                && cluster.required("members")
                                        .findValuesAsString("id")
                                        .equals(expected);
                    });
        }
    }

    /** Starts the first nodes of a recorded cluster, and returns their URLs. */
    private List<String> open(String name, int nodes) throws Exception {
        unpack(name, "expected.json", "data");
        salvagedByRelease = salvagedShards();
        return start(nodes);
    }

    /**
     * Unpacked directories are copies. Their nodes do not vote until every member has confirmed
     * that they are current, or until the operator does.
     */
    private List<String> openWithoutLastMember(String name, int nodes) throws Exception {
        unpack(name, "expected.json", "data");
        LocalCluster cluster = create(nodes);
        List<String> urls = cluster.urls();
        Future<Void> trusted = CompletableFuture.runAsync(() -> trustAll(urls));
        cluster.start();
        Await.result(trusted);
        return urls;
    }

    private static void trustAll(List<String> urls) {
        for (String url : urls) {
            String id = "n" + (urls.indexOf(url) + 1);
            PartitionableCluster.await(
                    id + " is trusted",
                    () -> CliResult.run("trust", id, "--url", url).status() == 0);
        }
    }

    private List<String> start(int nodes) throws Exception {
        LocalCluster cluster = create(nodes);
        cluster.start();
        return cluster.urls();
    }

    private LocalCluster create(int nodes) throws StartException {
        // A wiped member recreates the first snapshot, which needs the recorded partition count.
        SettingSources sources =
                new SettingSources()
                        .flag(Setting.STORAGE_RESERVE, "0")
                        .flag(Setting.PARTITIONS, "8");
        LocalCluster cluster =
                new LocalCluster(
                        nodes,
                        NodeUnderTest.freePorts(nodes).getFirst(),
                        dir.resolve("data"),
                        Settings.from(sources),
                        new HostContext(1, "test", crashes::add));
        clusters.add(cluster);
        return cluster;
    }

    private void unpack(String name, String... parts) throws IOException {
        InputStream archive = Objects.requireNonNull(getClass().getResourceAsStream(ARCHIVE));
        try (TarArchiveInputStream files =
                new TarArchiveInputStream(new ZstdCompressorInputStream(archive))) {
            for (TarArchiveEntry entry = files.getNextEntry();
                    entry != null;
                    entry = files.getNextEntry()) {
                Path path = Path.of(entry.getName());
                if (!entry.isDirectory()
                        && Stream.of(parts).anyMatch(part -> path.startsWith(name + "/" + part))) {
                    Path file = dir.resolve(Path.of(name).relativize(path));
                    Files.createDirectories(Objects.requireNonNull(file.getParent()));
                    Files.copy(files, file);
                }
            }
        }
        assertThat(parts).allSatisfy(part -> assertThat(dir.resolve(part)).exists());
    }

    private List<Path> salvagedShards() throws IOException {
        try (Stream<Path> files = Files.walk(dir, 3)) {
            return files.filter(file -> file.toFile().getName().contains("corrupt"))
                    .sorted()
                    .toList();
        }
    }
}
