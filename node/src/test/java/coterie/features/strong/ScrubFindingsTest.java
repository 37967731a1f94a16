package coterie.features.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.CorruptKeys;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.Key;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests what the scrub finds and repairs, in a shard that is too large to be checked at its start.
 */
@Tag("ci")
class ScrubFindingsTest {

    private static final int KEYS = 1_200;

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(3);
    private final SimulatedDisk disk = cluster.disk("n1");

    private static Key key(int number) {
        return Key.of("b@", ("c/" + 2 * number).getBytes(UTF_8));
    }

    private void writeAll(String node, int counter, int valueBytes) {
        Siblings siblings =
                ShardFixture.siblingsWithCounter(counter, new Content("a/b", new byte[valueBytes]));
        IntStream.range(0, KEYS).forEach(number -> cluster.store(node, key(number), siblings, 3));
    }

    /**
     * Leaves n1 stopped, with the rows of an older release. Returns an earlier copy of its disk.
     */
    private SimulatedDisk writeRowsWithoutChecksums() {
        cluster.advanceMillis(10_000);
        writeAll("n1", 1, 12_000);
        cluster.advanceMillis(20_000);
        SimulatedDisk older = disk.copy();
        writeAll("n1", 2, 12_000);
        cluster.stop("n1");
        disk.table(ShardTable.CHECKSUMS).clear();
        return older;
    }

    private ScrubStatus status() {
        return cluster.node("n1").repair().scrubStatus();
    }

    @Test
    void oldRowsGainChecksumsInTheBackgroundWhileTheyChange() {
        writeRowsWithoutChecksums();
        StrongScriptedCluster.start(cluster, "n1");
        assertThat(status().hasAllChecksums()).isFalse();

        for (int counter = 3; counter < 30 && !status().hasAllChecksums(); counter++) {
            writeAll("n1", counter, 2_000);
        }

        assertThat(status().hasAllChecksums()).isTrue();
        assertThat(cluster.engine("n1").statistics().corruptRecords()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "flip, RECORDS",
        "flip, LISTING",
        "lose, RECORDS",
        "lose, LISTING",
        "revert, RECORDS"
    })
    void oldRowsThatAreAlreadyDamagedGainNoChecksums(String damage, ShardTable table) {
        SimulatedDisk older = writeRowsWithoutChecksums();
        switch (damage) {
            case "flip" -> disk.flipKey(table, disk.table(table).lastKey());
            case "lose" -> disk.loseRow(table, disk.table(table).lastKey());
            default -> disk.revertTable(table, older);
        }

        StrongScriptedCluster.start(cluster, "n1");
        cluster.advanceMillis(120_000);

        assertThat(cluster.engine("n1").corruption()).isNotNull();
        assertThat(disk.table(ShardTable.CHECKSUMS)).isEmpty();
        assertThat(status().passes()).isZero();
    }

    @Test
    void corruptRowsCountAsUnrepairedUntilAllAreWhole() {
        assertThat(KEYS).isGreaterThan(CorruptKeys.CAPACITY);
        StrongScriptedCluster.putOrDelete(cluster, "n1", "strong", "v");
        writeAll("n1", 1, 10);
        writeAll("n2", 1, 10);
        cluster.advanceMillis(90_000);
        cluster.stop("n2");
        cluster.advanceMillis(30_000);
        IntStream.range(0, KEYS).forEach(number -> cluster.corrupt("n1", key(number)));
        cluster.corrupt("n1", StrongScriptedCluster.key("strong"));

        cluster.node("n1").repair().startScrub(() -> {});
        cluster.advanceMillis(500);
        assertThat(status().corrupt()).isEqualTo(KEYS + 1);
        assertThat(status().unrepaired()).isEqualTo(KEYS + 1);

        StrongScriptedCluster.start(cluster, "n2");
        cluster.advanceMillis(120_000);
        assertThat(status().unrepaired()).isZero();
        assertThat(
                        IntStream.range(0, KEYS)
                                .mapToObj(number -> cluster.readLocal("n1", key(number))))
                .allMatch(record -> record.verified() && !record.siblings().isAbsent());
    }

    @Test
    void purgedValueDoesNotReturnWhenTheLogIsLost() {
        cluster.advanceMillis(10_000);
        List<String> nodes = StrongScriptedCluster.NODES.subList(0, 3);
        nodes.forEach(node ->
                cluster.store(
                        node,
                        key(0),
                        ShardFixture.siblingsWithCounter(1, new Content("a/b", new byte[1])),
                        3));
        cluster.advanceMillis(20_000);
        SimulatedDisk beforeDelete = disk.copy();
        nodes.forEach(node ->
                cluster.store(
                        node, key(0), ShardFixture.siblingsWithCounter(2, Tombstone.TOMBSTONE), 3));
        for (int i = 0; i < 200 && cluster.count(Event.TOMBSTONE_PURGED) < 3; i++) {
            nodes.forEach(node -> cluster.node(node).repair().startRound(_ -> {}));
            cluster.advanceMillis(100);
        }
        assertThat(cluster.count(Event.TOMBSTONE_PURGED)).isEqualTo(3);

        cluster.crash("n1");
        disk.revertLog(beforeDelete);
        StrongScriptedCluster.start(cluster, "n1");

        assertThat(cluster.readLocal("n1", key(0)).siblings().isAbsent()).isTrue();
    }
}
