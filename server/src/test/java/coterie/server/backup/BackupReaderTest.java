package coterie.server.backup;

import static coterie.server.backup.TestRows.DISK;
import static coterie.server.backup.TestRows.corrupt;
import static coterie.server.backup.TestRows.hint;
import static coterie.server.backup.TestRows.key;
import static coterie.server.backup.TestRows.partitions;
import static coterie.server.backup.TestRows.record;
import static coterie.server.backup.TestRows.register;
import static coterie.server.backup.TestRows.strong;
import static coterie.server.backup.TestRows.text;
import static coterie.server.backup.TestRows.transaction;
import static coterie.server.backup.TestRows.withIntent;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Intent;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.Register.VoteIntegrity;
import coterie.cluster.register.Version;
import coterie.cluster.testkit.TestMetadata;
import coterie.dynamodb.store.Catalog;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.ItemCodec;
import coterie.dynamodb.value.Scalar;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.server.backup.TestRows.Row;
import coterie.storage.binary.Output;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Builds backups row by row, to test states that a running cluster has only briefly. */
class BackupReaderTest {

    private static final PartitionState COMPLETE = PartitionState.initial(1, ReplicaRole.CURRENT);
    private static final PartitionState INCOMPLETE =
            PartitionState.initial(0, ReplicaRole.NONE).advanceTo(1, ReplicaRole.CURRENT, false);
    private static final Version ATTEMPT = new Version(7, 1);

    @TempDir private Path directory;
    @TempDir private Path work;

    private ClusterMetadata metadata = cluster(3, 3, 3);

    /** A cluster whose first members have registered their disks. */
    private static ClusterMetadata cluster(int nodes, int replicas, int registered) {
        List<Member> members =
                IntStream.rangeClosed(1, nodes)
                        .mapToObj(i -> Member.of(new NodeId("n" + i)))
                        .toList();
        ClusterMetadata cluster =
                TestMetadata.of(Ring.initial(members, TestRows.PARTITIONER.partitions()))
                        .apply(new Command.SetStrongCopies(replicas))
                        .state();
        for (Member member : members.subList(0, registered)) {
            cluster = cluster.apply(new Command.SetDisk(member.id(), DISK)).state();
        }
        return cluster;
    }

    /** The backup of a healthy node. */
    private BackupFile backup(String node, Row... rows) throws IOException {
        return backup(node, partitions(DISK, COMPLETE), rows);
    }

    private BackupFile backup(String node, List<Row> partitions, Row... rows) throws IOException {
        Path file = directory.resolve(node + ".zip");
        TestRows.writeShard(file, Stream.concat(partitions.stream(), Stream.of(rows)).toList());
        return describe(file, node, 0, true);
    }

    private BackupFile describe(Path file, String node, long clusterMillis, boolean mayVote) {
        BackupFile.Manifest manifest =
                new BackupFile.Manifest(
                        1, "bootstrap-id", node, 1, 2, "ring", 0, 0, "", clusterMillis, mayVote, 0);
        return new BackupFile(file, manifest, BootstrapSnapshot.snapshot(metadata, 3), metadata);
    }

    private BackupFile withoutVote(BackupFile backup) {
        return describe(backup.path(), backup.manifest().node(), 0, false);
    }

    private BackupFile at(long clusterMillis, BackupFile backup) {
        return describe(backup.path(), backup.manifest().node(), clusterMillis, true);
    }

    /** Describes the reasons for unconfirmed partitions, the tables, and all that is visited. */
    private List<String> read(BackupFile... backups) throws IOException {
        Recorder recorder = new Recorder(new ArrayList<>());
        AtomicLong progress = new AtomicLong();
        try (BackupReader reader = BackupReader.open(List.of(backups), work, progress::addAndGet)) {
            reader.unconfirmedPartitions().stream()
                    .map(partition -> partition.replaceFirst("\\d+: ", ""))
                    .distinct()
                    .forEach(recorder.events()::add);
            reader.tables().forEach(table -> recorder.events().add("table " + table.name()));
            reader.read(recorder, progress::addAndGet);
        }
        assertThat(progress).hasValue(2 * BackupReader.sizeBytes(List.of(backups)));
        assertThat(work).isEmptyDirectory();
        return recorder.events();
    }

    private record Recorder(List<String> events) implements BackupReader.ItemVisitor {
        @Override
        public void onOrdinaryKey(Key key, Siblings siblings) {
            events.add(key + " has " + siblings.values().size());
        }

        @Override
        public void onStrongKey(Key key, String version, Content content) {
            events.add(key + " is " + new String(content.bytes(), UTF_8));
        }

        @Override
        public void onItem(Table table, Item item) {
            events.add(table.name() + " holds " + item.attributes().keySet());
        }

        @Override
        public void onDefect(String key, BackupDefect defect) {
            events.add(key + " " + defect);
        }
    }

    private List<String> incompleteBuckets(BackupFile... backups) throws IOException {
        try (BackupReader reader = BackupReader.open(List.of(backups), work, _ -> {})) {
            return reader.incompleteBuckets();
        }
    }

    @Test
    void aRefillingReplicaCountsOnlyIfItAwaitsNoMissingMember() throws IOException {
        PartitionId partition = PartitionId.of(0);
        Function<String, Row> awaiting =
                peer ->
                        TestRows.pendingRepair(
                                new PendingRepair(
                                        partition,
                                        new NodeId(peer),
                                        PendingRepair.Reason.POSSIBLE_DATA_LOSS));
        BackupFile n1 = backup("n1");

        assertThat(incompleteBuckets(n1, backup("n2", awaiting.apply("n1")))).isEmpty();
        for (Row row :
                List.of(
                        awaiting.apply("n3"),
                        TestRows.pendingRepair(PendingRepair.withUnknownPeer(partition)),
                        TestRows.pendingRepair(LossMarker.LOCAL_COPIES.in(partition)))) {
            assertThat(incompleteBuckets(n1, backup("n2", row)))
                    .containsExactly("all without properties: 1 partitions");
            assertThat(incompleteBuckets(n1, backup("n2", row), backup("n3", row))).isEmpty();
        }
    }

    @Test
    void hintsAreMergedAndCorruptCopiesAreReported() throws IOException {
        BackupFile n1 =
                backup(
                        "n1",
                        hint("n2", "both", 1),
                        hint("n2", "hinted", 1),
                        hint("n2", "rescued", 1),
                        corrupt(hint("n2", "lost-hint", 1)),
                        corrupt(record("lost", 1)),
                        corrupt(record("rescued", 1)),
                        corrupt(record("saved", 1)));

        assertThat(read(n1, backup("n2", record("both", 2), record("saved", 1))))
                .containsExactlyInAnyOrder(
                        "b/both has 2",
                        "b/hinted has 1",
                        "b/lost NO_INTACT_COPY",
                        "b/lost-hint NO_INTACT_COPY",
                        "b/rescued CORRUPT_COPY",
                        "b/rescued has 1",
                        "b/saved CORRUPT_COPY",
                        "b/saved has 1");
    }

    @Test
    void hintsOfAllHoldersForAllTargetsMeetTheirRecord() throws IOException {
        List<Row> n1 = new ArrayList<>(partitions(DISK, COMPLETE));
        List<Row> n2 = new ArrayList<>(n1);
        for (int i = 0; i < 500; i++) {
            n1.addAll(List.of(record("k" + i, 1), hint("n2", "k" + i, 2), hint("n3", "k" + i, 3)));
            if (i % 2 == 0) {
                n2.add(hint("n3", "k" + i, 4));
            }
        }

        assertThat(read(backup("n1", n1), backup("n2", n2)))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 500)
                                .mapToObj(i -> "b/k" + i + " has " + (i % 2 == 0 ? 4 : 3))
                                .toList());
    }

    @Test
    void theHighestBallotWinsWhicheverNodeHasIt() throws IOException {
        assertThat(
                        read(
                                backup(
                                        "n1",
                                        strong("a", 2, "new"),
                                        strong("b", 1, "old"),
                                        strong("deleted", 1, "old")),
                                backup(
                                        "n2",
                                        strong("a", 1, "old"),
                                        strong("b", 2, "new"),
                                        strong("c", 1, "only"),
                                        register(key("deleted"), 2, null, null))))
                .containsExactlyInAnyOrder("b/a is new", "b/b is new", "b/c is only");
    }

    @Test
    void aSingleReplicaOfThreeIsVisitedButNotConfirmed() throws IOException {
        List<String> events = read(backup("n1", strong("k", 1, "old")));

        assertThat(events)
                .endsWith("b/k TOO_FEW_REPLICAS", "b/k is old")
                .contains("n2 has no backup and n3 has no backup");
    }

    @ParameterizedTest
    @CsvSource({"1, 3, 1", "2, 3, 1", "3, 3, 2", "4, 5, 2", "5, 5, 3", "5, 3, 4", "3, 1, 3"})
    void theBackupsMustIntersectEveryMajority(int nodes, int replicas, int needed)
            throws IOException {
        metadata = cluster(nodes, replicas, nodes);
        BackupFile[] backups = new BackupFile[needed];
        for (int i = 0; i < needed; i++) {
            backups[i] = backup("n" + (i + 1));
        }
        assertThat(read(backups)).isEmpty();

        backups[0] = withoutVote(backups[0]);
        assertThat(read(backups)).isNotEmpty();
    }

    @Test
    void aReplicaThatHasLostVotesDoesNotCount() throws IOException {
        BackupFile n1 = backup("n1");
        List<Row> corruptRows = partitions(DISK, COMPLETE).stream().map(TestRows::corrupt).toList();

        for (List<Row> rows :
                List.of(
                        partitions(DISK, INCOMPLETE),
                        partitions(DISK + 1, COMPLETE),
                        partitions(DISK + 1, null),
                        corruptRows,
                        List.<Row>of())) {
            assertThat(read(n1, backup("n2", rows)))
                    .contains("n2 had not fetched all strong keys and n3 has no backup");
        }
    }

    @Test
    void aReplacedDiskCountsOnlyAfterItHasCaughtUp() throws IOException {
        metadata = metadata.apply(new Command.SetDisk(new NodeId("n2"), DISK + 1)).state();
        long epoch = metadata.membership().epoch().value();
        PartitionState caughtUp = PartitionState.initial(epoch, ReplicaRole.CURRENT);

        assertThat(read(backup("n1"), backup("n2", partitions(DISK + 1, null)))).isNotEmpty();
        assertThat(read(backup("n1"), backup("n2", partitions(DISK + 1, caughtUp)))).isEmpty();
    }

    @Test
    void replicasCountIfTheyLagBehindTheEpochOrHaveNeverVoted() throws IOException {
        metadata = cluster(3, 3, 2).apply(new Command.NewGeneration(new Epoch(9))).state();
        BackupFile lagging = backup("n1", strong("k", 1, "v"));
        BackupFile withoutState = backup("n2", partitions(DISK, null));
        BackupFile unregistered = backup("n3", List.of());

        assertThat(read(lagging, withoutState)).containsExactly("b/k is v");
        assertThat(read(lagging, unregistered)).containsExactly("b/k is v");
    }

    @Test
    void aClusterWithoutStrongKeysNeedsNoQuorum() throws IOException {
        metadata = cluster(3, 3, 0);

        assertThat(read(withoutVote(backup("n1", List.of(), record("k", 1)))))
                .containsExactly("b/k has 1");
    }

    @Test
    void aCorruptCopyDoesNotCount() throws IOException {
        Row old = strong("k", 1, "old");
        Row placeholder = register(key("k"), 2, null, null, VoteIntegrity.CORRUPT);

        for (Row bad : List.of(corrupt(strong("k", 2, "new")), placeholder)) {
            BackupFile n1 = backup("n1", bad);
            assertThat(read(n1, backup("n2", old)))
                    .containsExactly("b/k TOO_FEW_REPLICAS", "b/k is old");
            assertThat(read(n1, backup("n2"))).containsExactly("b/k NO_INTACT_COPY");
            assertThat(read(n1, backup("n2"), backup("n3"))).containsExactly("b/k CORRUPT_COPY");
            assertThat(read(n1, backup("n2", old), backup("n3", strong("k", 2, "new"))))
                    .containsExactly("b/k CORRUPT_COPY", "b/k is new");
        }
    }

    @Test
    void anOutdatedReplicaDoesNotBringBackAPurgedKey() throws IOException {
        BackupFile rolledBack = withoutVote(backup("n3", strong("purged", 1, "old")));
        BackupFile purging = backup("n2", register(key("purging"), 2, null, null));

        assertThat(read(backup("n1"), purging, rolledBack)).isEmpty();
    }

    @Test
    void registerFromPreviousOwnershipOfPartitionIsIgnored() throws IOException {
        List<Row> later = partitions(DISK, PartitionState.initial(2, ReplicaRole.CURRENT));

        assertThat(read(backup("n1", later, strong("k", 1, "old")), backup("n2"))).isEmpty();
    }

    @Test
    void anIntentCountsOnlyIfTheNewestRecordOfItsTransactionIsCommitted() throws IOException {
        Version second = new Version(7, 2);
        BackupFile n1 =
                backup(
                        "n1",
                        withIntent("committed", ATTEMPT),
                        withIntent("aborted", second),
                        withIntent("unknown", new Version(7, 3)),
                        transaction("aborted", second, 1, true));
        BackupFile n2 =
                backup(
                        "n2",
                        transaction("committed", ATTEMPT, 1, true),
                        transaction("aborted", second, 2, false));

        assertThat(read(n1, n2))
                .containsExactlyInAnyOrder(
                        "b/committed is new", "b/aborted is old", "b/unknown is old");
    }

    @Test
    void corruptInternalKeysMatterOnlyIfAnIntentDependsOnThem() throws IOException {
        BackupFile n1 =
                backup(
                        "n1",
                        withIntent("held", ATTEMPT),
                        corrupt(transaction("held", ATTEMPT, 1, true)),
                        corrupt(transaction("finished", new Version(7, 2), 1, true)),
                        corrupt(register(Key.of("~locks", new byte[1]), 1, text("v"), null)));

        assertThat(read(n1, backup("n2")))
                .containsExactly("b/held TOO_FEW_REPLICAS", "b/held is old");
    }

    @Test
    void expiryIsEvaluatedAtTheEarliestClusterTimeOrNotAtAll() throws IOException {
        BackupFile n1 =
                backup(
                        "n1",
                        record("early", 1, text("v").expiringAt(1_000)),
                        record("late", 1, text("v").expiringAt(2_000)),
                        register(key("early"), 1, text("v").expiringAt(1_000), null),
                        register(key("late"), 1, text("v").expiringAt(2_000), null));

        assertThat(read(at(2_500, n1), at(1_500, backup("n2")), backup("n3")))
                .containsExactly("b/late has 1", "b/late is v");
        assertThat(read(n1, backup("n2"))).hasSize(4);
    }

    private static Content description(String name, long id, String status) {
        return text(
                """
                {"Format":1,"Id":%s,"Table":{"TableName":"%s","TableStatus":"%s"}}
                """
                        .formatted(id, name, status));
    }

    private static Key catalogKey(String name) {
        return Key.of(Catalog.BUCKET, name.getBytes(UTF_8));
    }

    private static Row item(long tableId, String attribute, long expiresAtMillis) {
        return item(tableId, attribute, "", expiresAtMillis);
    }

    private static Row item(long tableId, String attribute, String period, long expiresAtMillis) {
        Output out = new Output();
        out.u8(1);
        out.varint(0);
        ItemCodec.encode(out, Item.of(new TreeMap<>(Map.of(attribute, Scalar.TRUE))));
        return register(
                Key.of(StorageKeys.bucket(tableId), attribute.getBytes(UTF_8)),
                1,
                new Content(period, out.toBytes(), expiresAtMillis),
                null);
    }

    @Test
    void anExpiredItemThatStorageStillHasIsNotVisited() throws IOException {
        long hour = 3_600_000;
        Content description =
                text(
                        """
                        {"Format":2,"Id":1,"Table":{"TableName":"orders"},"TimeToLiveAttribute":"t",
                         "TimeToLivePeriod":"7","EndedPeriods":{"3":500}}
                        """);
        BackupFile n1 =
                backup(
                        "n1",
                        register(catalogKey("orders"), 1, description, null),
                        item(1, "expired", "7", hour + 1_500),
                        item(1, "live", "7", hour + 1_501),
                        item(1, "expired earlier", "3", hour + 500),
                        item(1, "saved", "3", hour + 501));

        assertThat(read(at(1_500, n1), backup("n2")))
                .containsExactlyInAnyOrder(
                        "table orders", "orders holds [live]", "orders holds [saved]");
    }

    @Test
    void onlyTheLiveItemsOfExistingTablesAreVisited() throws IOException {
        Intent deletion = new Intent("drop", ATTEMPT, description("dropped", 2, "DELETING"));
        BackupFile n1 =
                backup(
                        "n1",
                        register(catalogKey("orders"), 1, description("orders", 1, "ACTIVE"), null),
                        register(
                                catalogKey("dropped"),
                                1,
                                description("dropped", 2, "ACTIVE"),
                                deletion),
                        transaction("drop", ATTEMPT, 1, true),
                        item(1, "live", Value.NEVER),
                        item(1, "expired", 1_000),
                        item(2, "dropped", Value.NEVER),
                        corrupt(item(3, "former", Value.NEVER)));

        assertThat(read(at(1_500, n1), backup("n2")))
                .containsExactly("table orders", "orders holds [live]");
    }

    @Test
    void anAlteredFileIsNamedBeforeAnyKeyIsVisited() throws IOException {
        BackupFile n1 = backup("n1", record("k", 1, text("value")), hint("n2", "hinted", 1));
        String intact = Files.readString(n1.path(), ISO_8859_1);

        // Only the file's checksum covers the first change. The second also breaks a row's key.
        for (String text : List.of("value", "hinted")) {
            Files.writeString(n1.path(), intact.replace(text, "X" + text.substring(1)), ISO_8859_1);
            assertThatThrownBy(() -> BackupReader.open(List.of(n1), work, _ -> {}).close())
                    .hasMessageContaining("n1.zip is not a complete backup");
        }
    }
}
