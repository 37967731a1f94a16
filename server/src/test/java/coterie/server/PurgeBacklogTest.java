package coterie.server;

import static coterie.node.testkit.ScriptedCluster.id;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.register.Condition;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PurgeBacklogTest {

    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    @ParameterizedTest
    @CsvSource({
        "true, true, false, It waits for n3 to return or be removed.",
        "false, true, false, It waits for the ring change to end.",
        "false, false, false, anti-entropy.enabled is false",
        "false, false, true, It waits for repair"
    })
    void noteNamesTheFirstObstacle(
            boolean isMemberDown, boolean isRingChanging, boolean isRepairEnabled, String cause) {
        PurgeBacklog backlog =
                new PurgeBacklog(
                        id("n1"),
                        false,
                        120_000,
                        Duration.ofMinutes(190),
                        isMemberDown ? List.of("n3") : List.of(),
                        isRingChanging,
                        isRepairEnabled);

        assertThat(backlog.note().orElseThrow())
                .contains("n1 stores 120,000 tombstones, and their purge is 3h overdue.", cause);
    }

    @Test
    void nodeCountsBothKindsOfTombstoneAfterALongOutageButNotAfterABriefOne() {
        ScriptedCluster cluster = new ScriptedCluster(3, 1);
        List.of("n1", "n2", "n3").forEach(node -> cluster.registerDisk(node, Runnable::run));
        cluster.advanceMillis(15_000);
        cluster.stop("n3");
        for (String key : List.of("a", "b")) {
            write(cluster, key, new Content("text/plain", new byte[1]));
            write(cluster, key, Tombstone.TOMBSTONE);
        }
        String first = cluster.membership().ring().members().getFirst().id().value();
        cluster.shard(first).requestFlush();

        cluster.jumpWallClocks(Duration.ofMinutes(50).toMillis());
        cluster.advanceMillis(20_000);
        assertThat(notes(cluster, first)).isEmpty();

        cluster.jumpWallClocks(Duration.ofHours(3).toMillis());
        cluster.advanceMillis(20_000);
        assertThat(notes(cluster, first))
                .allMatch(note -> note.contains("It waits for n3 to return"))
                .satisfiesExactly(
                        note -> assertThat(note).contains("2 tombstones, and their purge is 3h"),
                        note -> assertThat(note).contains("2 tombstones of strong keys, and"));
    }

    private static List<String> notes(ScriptedCluster cluster, String node) {
        return PurgeBacklog.notes(cluster.node(node), List.of(cluster.engine(node))).toList();
    }

    private static void write(ScriptedCluster cluster, String name, Value value) {
        Key key = Key.of("b", name.getBytes(UTF_8));
        WriteOptions overwrite = WriteOptions.DEFAULT.withOverwrite(true);
        KeyWrite store = new KeyWrite.Store(value);
        cluster.node("n1")
                .ordinaryKeys()
                .put(
                        new PutRequest(key, store, null, null, overwrite, TIMEOUT_NANOS, null),
                        _ -> {});
        StrongRequest.Change change =
                new StrongRequest.Change(Condition.Always.ALWAYS, value, null);
        cluster.node("n1")
                .strongKeys()
                .execute(new StrongRequest(key, change, null, TIMEOUT_NANOS), _ -> {});
        cluster.advanceMillis(1_000);
    }
}
