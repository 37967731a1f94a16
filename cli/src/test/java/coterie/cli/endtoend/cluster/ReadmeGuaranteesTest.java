package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import coterie.server.local.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the README's guarantees in the tutorial's network partition, which separates n1 and n2 from
 * n3 and n4. The settings come from the README's text, and whatever it does not name has its
 * default.
 */
@Tag("ci")
class ReadmeGuaranteesTest {

    private static final String READ = "a read sees every acknowledged write";
    private static final String DELETE = "a delete removes every acknowledged value";
    private static final String SLOPPY = "stays writable";
    private static final String DURABLE = "is on W disks";
    private static final String CONCURRENT = "Concurrent writes are all kept";
    private static final String STRONG = "are linearizable";

    /** In place of a quorum that is left unset. */
    private static final String UNSET = "unset";

    private static final int N = 3;
    private static final int N1 = 0;
    private static final int N2 = 1;
    private static final int N3 = 2;
    private static final int N4 = 3;
    private static final List<Integer> NODES = List.of(N1, N2, N3, N4);

    @TempDir private static Path directory;

    private static final Set<String> configuredBuckets = new HashSet<>();
    private static String readme;
    private static EmbeddedCluster cluster;
    private static HttpClient http;
    private static int keyCount;

    /** A bucket's properties. */
    private record Settings(String quorum, int r, int w) {
        String bucket() {
            return "%s-r%s-w%s".formatted(quorum, r, w);
        }
    }

    /** A key, and the node through which it is written. */
    private record Trial(Settings settings, String path, int writer) {
        HttpResponse<String> send(int node, String method, String body) throws Exception {
            return request(node, method, path, body, List.of());
        }

        boolean write(String value) throws Exception {
            return isAcknowledged(send(writer, "PUT", value));
        }
    }

    @BeforeAll
    static void start() throws Exception {
        readme = Files.readString(Path.of(System.getProperty("coterie.root"), "README.md"));
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        cluster = new EmbeddedCluster(directory, NODES.size(), new SettingSources());
        cluster.awaitClusterId().awaitSafe();
    }

    @AfterEach
    void heal() throws InterruptedException {
        cluster.localCluster().isolate(Set.of());
        awaitSettled();
        cluster.awaitSafe();
    }

    @AfterAll
    static void stop() {
        http.close();
        cluster.close();
    }

    @Test
    void everyGuaranteeHasATest() {
        List<String> tested = List.of(READ, DELETE, SLOPPY, DURABLE, CONCURRENT, STRONG);

        assertThat(tested.stream().map(ReadmeGuaranteesTest::guarantee))
                .containsExactlyInAnyOrderElementsOf(guarantees());
    }

    @Test
    void aReadSeesEveryAcknowledgedWriteOrFails() throws Exception {
        List<Settings> settings = new ArrayList<>(settingsOf(READ));
        List<Settings> neverStale =
                matches("(?m)^\\| R = (\\d), W = (\\d)[^|]*\\| `(\\w+)` .*\\| Never \\|$", readme)
                        .map(row ->
                                new Settings(
                                        row.group(3),
                                        Integer.parseInt(row.group(1)),
                                        Integer.parseInt(row.group(2))))
                        .toList();
        assertThat(neverStale).isNotEmpty();
        settings.addAll(neverStale);
        List<Trial> trials = trials(settings.stream().distinct().toList());
        split();

        int successfulReads = 0;
        for (Trial trial : acknowledged(trials)) {
            for (int node : NODES) {
                HttpResponse<String> read = trial.send(node, "GET", "");
                if (read.statusCode() != 503) {
                    assertThat(read.body()).as("%s through %s", trial, node).isEqualTo("milk");
                    successfulReads++;
                }
            }
        }
        assertThat(successfulReads).isPositive();
    }

    @Test
    void aDeleteRemovesEveryAcknowledgedValueOrFails() throws Exception {
        List<Trial> deletedThroughN2 = trials(settingsOf(DELETE));
        List<Trial> deletedThroughN4 = trials(settingsOf(DELETE));
        split();

        List<Trial> deleted = new ArrayList<>();
        for (int node : List.of(N2, N4)) {
            for (Trial trial : acknowledged(node == N2 ? deletedThroughN2 : deletedThroughN4)) {
                HttpResponse<String> delete = trial.send(node, "DELETE", "");
                if (isAcknowledged(delete)) {
                    assertThat(isComplete(delete)).as("%s is complete", trial).isTrue();
                    deleted.add(trial);
                }
            }
        }
        heal();

        assertThat(deleted).isNotEmpty();
        for (Trial trial : deleted) {
            assertThat(readStrictly(N1, trial.path(), "all").statusCode())
                    .as("%s", trial)
                    .isEqualTo(404);
        }
    }

    @Test
    void aSloppyBucketStaysWritableButAStrictReadOrADeleteCanMissAWrite() throws Exception {
        assertThat(guarantee(SLOPPY)).contains("`sloppy`");
        Settings sloppy = new Settings("sloppy", 2, 2);
        List<Trial> trials = trials(List.of(sloppy));
        Trial missed = new Trial(sloppy, newKey(sloppy.bucket(), N4), N3);
        split();

        assertThat(acknowledged(trials)).isEqualTo(trials);
        assertThat(missed.write("milk")).isTrue();
        assertThat(readStrictly(N1, missed.path(), "quorum").statusCode()).isEqualTo(404);
        Await.until("a complete delete", () -> isComplete(missed.send(N1, "DELETE", "")));
        heal();

        assertThat(readStrictly(N1, missed.path(), "all").body()).contains("milk");
    }

    @Test
    void anAcknowledgedWriteOnSeveralDisksSurvivesTheLossOfOne() throws Exception {
        List<Trial> trials =
                trials(settingsOf(DURABLE).stream().filter(each -> each.w() > 1).toList());
        split();
        List<Trial> written = acknowledged(trials);

        // Some writes are then only hints on the disk of n4.
        cluster.kill(N3);
        cluster.kill(N4);
        Files.move(directory.resolve("n3"), directory.resolve("lost"));
        cluster.localCluster().isolate(Set.of());
        cluster.start(N4);
        cluster.start(N3);
        heal();

        assertThat(written).isNotEmpty();
        for (Trial trial : written) {
            Await.until(
                    trial + " has its value",
                    () -> readStrictly(N1, trial.path(), "all").body().equals("milk"));
        }
    }

    @Test
    void concurrentWritesAreAllKeptAndTheReplicasConverge() throws Exception {
        List<Trial> trials =
                trials(settingsOf(CONCURRENT)).stream()
                        .filter(trial -> trial.writer() == N1)
                        .toList();
        split();
        List<Trial> writtenOnBothSides = new ArrayList<>();
        for (Trial trial : acknowledged(trials)) {
            if (isAcknowledged(trial.send(N3, "PUT", "tea"))) {
                writtenOnBothSides.add(trial);
            }
        }
        heal();

        assertThat(writtenOnBothSides).isNotEmpty();
        for (Trial trial : writtenOnBothSides) {
            for (int node : NODES) {
                // With R = 1, a primary returns its own copy.
                Await.until(
                        trial + " has both values through " + node,
                        () -> {
                            String siblings = readStrictly(node, trial.path(), "1").body();
                            return siblings.contains("\"milk\"") && siblings.contains("\"tea\"");
                        });
            }
        }
    }

    @Test
    void aStrongKeyNeedsAMajorityAndNeverReturnsAnOlderValue() throws Exception {
        String path = newKey("carts", N4).replace("/kv/", "/strong/");
        List<String> shortTimeout = List.of("Coterie-Timeout-Ms", "500");
        Await.until(
                "the first write",
                () -> isAcknowledged(request(N3, "PUT", path, "tea", List.of())));
        split();

        Await.until(
                "the majority's write",
                () -> isAcknowledged(request(N1, "PUT", path, "milk", List.of())));
        assertThat(request(N2, "GET", path, "", List.of()).body()).isEqualTo("milk");
        for (int node : List.of(N3, N4)) {
            assertThat(request(node, "GET", path, "", shortTimeout).statusCode()).isEqualTo(503);
        }
        assertThat(request(N3, "PUT", path, "milk", shortTimeout).statusCode()).isEqualTo(503);
        heal();

        assertThat(request(N3, "GET", path, "", List.of()).body()).isEqualTo("milk");
    }

    private static List<String> guarantees() {
        String section = readme.replaceFirst("(?s).*?\n## Guarantees\n(.*?)\n## .*", "$1");
        return matches("(?m)^- .*(\n  .*)*", section)
                .map(item -> item.group().replace("\n  ", " "))
                .toList();
    }

    private static String guarantee(String phrase) {
        List<String> found = guarantees().stream().filter(text -> text.contains(phrase)).toList();
        assertThat(found).as(phrase).hasSize(1);
        return found.getFirst();
    }

    /** Returns every combination of settings for which the README gives the guarantee. */
    private static List<Settings> settingsOf(String phrase) {
        String text = guarantee(phrase);
        List<String> quorums =
                text.contains("any quorum") ? List.of("sloppy", UNSET) : List.of(UNSET);
        List<Settings> settings = new ArrayList<>();
        for (int r = 1; r <= N; r++) {
            for (int w = text.contains("W + R > N") ? N - r + 1 : 1; w <= N; w++) {
                for (String quorum : quorums) {
                    settings.add(new Settings(quorum, r, w));
                }
            }
        }
        return settings;
    }

    private static Stream<MatchResult> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }

    /** Configures the buckets, and returns a new key for each placement and each side. */
    private static List<Trial> trials(List<Settings> settings) {
        List<Trial> trials = new ArrayList<>();
        for (Settings each : settings) {
            if (configuredBuckets.add(each.bucket()) && !each.equals(new Settings(UNSET, 2, 2))) {
                List<String> command =
                        new ArrayList<>(
                                List.of(
                                        "bucket",
                                        each.bucket(),
                                        "--r=" + each.r(),
                                        "--w=" + each.w()));
                if (!each.quorum().equals(UNSET)) {
                    command.add("--quorum=" + each.quorum());
                }
                cluster.run(N1, command.toArray()).assertSuccess();
            }
            for (int fallback : NODES) {
                trials.add(new Trial(each, newKey(each.bucket(), fallback), N1));
                trials.add(new Trial(each, newKey(each.bucket(), fallback), N3));
            }
        }
        cluster.awaitSafe();
        return trials;
    }

    /** Returns the path of an unused key whose primaries are the three other nodes. */
    private static String newKey(String bucket, int fallback) {
        String query = "/v1/cluster/preference-list?bucket=" + bucket + "&key=u";
        while (!cluster.api(N1)
                .getJson(query + ++keyCount)
                .at("/fallbacks/0")
                .asString()
                .equals("n" + (fallback + 1))) {
            assertThat(keyCount).as("keys tried").isLessThan(100_000);
        }
        return "/v1/kv/" + bucket + "/u" + keyCount;
    }

    /**
     * Returns once the side with most voters serves strict requests, which may need an election.
     */
    private static void split() throws Exception {
        LocalCluster nodes = cluster.localCluster();
        String probe = newKey("carts", N4);
        nodes.isolate(Set.copyOf(nodes.nodes().subList(N1, N3)));
        awaitSettled();
        for (int node : List.of(N1, N2)) {
            assertThat(readStrictly(node, probe, "quorum").statusCode()).isEqualTo(404);
        }
    }

    private static void awaitSettled() throws InterruptedException {
        assertThat(cluster.localCluster().awaitSettled(Await.LIMIT)).isTrue();
    }

    /** Writes "milk" to each key, and returns the trials in which that succeeded. */
    private static List<Trial> acknowledged(List<Trial> trials) throws Exception {
        List<Trial> written = new ArrayList<>();
        for (Trial trial : trials) {
            if (trial.write("milk")) {
                written.add(trial);
            }
        }
        return written;
    }

    private static boolean isAcknowledged(HttpResponse<String> write) {
        assertThat(write.statusCode()).as(write.body()).isIn(204, 503);
        return write.statusCode() == 204;
    }

    private static boolean isComplete(HttpResponse<String> delete) {
        return isAcknowledged(delete) && delete.headers().firstValue("Coterie-Partial").isEmpty();
    }

    /** Returns the first response that is not a 503. */
    private static HttpResponse<String> readStrictly(int node, String path, String r)
            throws Exception {
        List<String> headers = List.of("Coterie-Quorum", "strict", "Coterie-R", r);
        List<HttpResponse<String>> responses = new ArrayList<>();
        Await.until(
                "a strict read of " + path,
                () -> {
                    responses.add(request(node, "GET", path, "", headers));
                    return responses.getLast().statusCode() != 503;
                });
        return responses.getLast();
    }

    /** Sends one request, without the client's retries and its reads before a write. */
    private static HttpResponse<String> request(
            int node, String method, String path, String body, List<String> headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(cluster.url(node) + path))
                        .header("Content-Type", "text/plain")
                        .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!headers.isEmpty()) {
            request.headers(headers.toArray(String[]::new));
        }
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
