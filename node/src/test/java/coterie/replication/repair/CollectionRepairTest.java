package coterie.replication.repair;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.node.PeerProtocols;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.binary.Output;
import coterie.storage.merkle.CollectionSegments;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the work of repairing a few ordinary keys of a large collection. */
class CollectionRepairTest {
    private static final int KEYS = Integer.getInteger("collection.keys", 20_000);

    /** For both replicas together, and whatever the collection's size. */
    private static final int MAX_ROWS = 16_000;

    private static final int MAX_BYTES = 300_000;
    private static final List<String> NODES = List.of("n1", "n2");

    private final ScriptedCluster cluster = new ScriptedCluster(2, 1);

    private static Key key(int number) {
        return Key.of("b@", ("c/" + (10_000_000 + number)).getBytes(UTF_8));
    }

    private void write(String node, int number, int version) {
        cluster.engine(node)
                .update(
                        key(number),
                        new Merge(
                                new ReplicatedRecord(ShardFixture.siblingsWithCounter(version), 3),
                                false),
                        _ -> {});
    }

    private void load(int keys, IntPredicate isOnN1, IntPredicate isOnN2) {
        cluster.advanceMillis(10_000);
        for (int i = 0; i < keys; i++) {
            if (isOnN1.test(i)) {
                write("n1", i, 1);
            }
            if (isOnN2.test(i)) {
                write("n2", i, 1);
            }
            if (i % 1_000 == 999) {
                cluster.advanceMillis(100);
            }
        }
        NODES.forEach(node -> cluster.shard(node).requestFlush());
        awaitScrub();
    }

    /** A node reads every record once after its start. */
    private void awaitScrub() {
        cluster.advanceMillis(Scrub.MAX_INITIAL_DELAY_NANOS / 1_000_000 + KEYS / 10);
    }

    private void repair() {
        cluster.node("n1").repair().startRound(_ -> {});
        cluster.advanceMillis(30_000);
    }

    private long scannedRows() {
        return NODES.stream().mapToLong(node -> cluster.disk(node).scannedValues()).sum();
    }

    private void assertCheap(String name, Runnable scenario) {
        cluster.clearSentMessages();
        long before = scannedRows();
        scenario.run();
        Output sent = new Output();
        for (String node : NODES) {
            cluster.sentBy(node, Message.class).stream()
                    .filter(message ->
                            message instanceof RepairRequest<?> || message instanceof RepairReply)
                    .forEach(message -> PeerProtocols.CODEC.encode(message, sent));
        }
        long rows = scannedRows() - before;
        System.out.printf(
                Locale.ROOT, "%s, %,d keys: %,d rows, %,d bytes%n", name, KEYS, rows, sent.size());
        assertThat(rows).as(name).isLessThan(MAX_ROWS);
        assertThat(sent.size()).as(name).isLessThan(MAX_BYTES);
    }

    private void assertVersion(int number, int version) {
        for (String node : NODES) {
            assertThat(cluster.readLocal(node, key(number)).siblings())
                    .isEqualTo(ShardFixture.siblingsWithCounter(version));
        }
    }

    private void repairOneKey(int number) {
        write("n2", number, 2);
        cluster.advanceMillis(100);
        repair();
        assertVersion(number, 2);
    }

    @Test
    @Tag("ci")
    void costOfOneDifferingKeyDoesNotGrowWithTheCollection() {
        load(KEYS, _ -> true, _ -> true);
        assertCheap("one key", () -> repairOneKey(KEYS / 2));
        long rowsBeforeStart = scannedRows();
        cluster.crash("n1");
        cluster.stop("n2");
        NODES.forEach(cluster::start);
        awaitScrub();
        // A scrub reads three rows per key: the record for its checksum, the record again for the
        // Merkle tree, and its row in the listing. All other reads add less than 5%.
        assertThat(scannedRows() - rowsBeforeStart)
                .as("only two scrubs")
                .isLessThan(2 * 3L * KEYS * 105 / 100);
        assertCheap("after a crash and a shutdown", () -> repairOneKey(KEYS / 3));
        assertCheap("under writes", this::repairWithAWriteAlwaysInFlight);
        assertThat(cluster.count(Event.LEAVES_REHASHED)).isZero();
        cluster.shard("n1").requestFlush();
        cluster.advanceMillis(1_000);
        assertCheap(
                "a corrupt record",
                () -> {
                    assertThat(cluster.disk("n1").corrupt(PartitionId.of(0), key(KEYS / 4)))
                            .isTrue();
                    assertThat(cluster.readLocal("n1", key(KEYS / 4)))
                            .isEqualTo(RecordLookup.Corrupt.CORRUPT);
                    repair();
                    assertVersion(KEYS / 4, 1);
                });
    }

    private void repairWithAWriteAlwaysInFlight() {
        for (int i = KEYS; i < KEYS + 200; i++) {
            write("n2", i, 1);
            write("n1", i - 1, 1);
            cluster.advanceMillis(50);
            if (i == KEYS) {
                cluster.node("n1").repair().startRound(_ -> {});
            }
        }
        assertThat(cluster.sentBy("n1", RepairRequest.LeafVersions.class)).isNotEmpty();
    }

    @Test
    void oneRoundRepairsMissingBoundariesTheirNeighboursAndBothEnds() {
        int keys = 12_000;
        int[] ends =
                IntStream.range(0, keys)
                        .filter(i -> CollectionSegments.isBoundary(key(i)))
                        .toArray();
        Set<Integer> onlyOnN1 = Set.of(0, ends[3], ends[6] + 1, ends[ends.length - 1]);
        Set<Integer> onlyOnN2 = Set.of(ends[0], ends[9], ends[12] - 1, keys - 1);
        load(keys, i -> !onlyOnN2.contains(i), i -> !onlyOnN1.contains(i));
        repairOneKey(ends[15]);
        onlyOnN1.forEach(i -> assertVersion(i, 1));
        onlyOnN2.forEach(i -> assertVersion(i, 1));
    }

    @Test
    void leafThatDoesNotMatchItsRecordsIsStillRehashed() {
        cluster.stop("n1");
        cluster.disk("n1").disableChecksums();
        cluster.start("n1");
        load(4_000, _ -> true, _ -> true);
        assertThat(cluster.disk("n1").loseRecord(PartitionId.of(0), key(2_000))).isTrue();
        write("n1", 2_000, 1); // now counted twice
        cluster.advanceMillis(100);
        repair();
        assertThat(cluster.count(Event.LEAVES_REHASHED)).isPositive();
        cluster.clearSentMessages();
        repair();
        assertThat(cluster.sentBy("n1", RepairRequest.TreeNode.class)).hasSize(1);
    }

    private void replaceSegmentReplies(Function<RepairReply.SegmentDigests, Message> replacement) {
        cluster.setMessageFilter((to, message) -> {
            if (message instanceof RepairReply.SegmentDigests reply) {
                cluster.node(to.value())
                        .peerListener()
                        .onMessage(cluster.senderOf(reply), replacement.apply(reply));
                return false;
            }
            return true;
        });
    }

    @Test
    void replyWithTooFewDigestsIsInvalid() {
        load(4_000, _ -> true, i -> i != 2_000);
        replaceSegmentReplies(
                reply -> new RepairReply.SegmentDigests(reply.id(), reply.epoch(), List.of()));
        repair();
        assertThat(cluster.count(Event.REPAIR_REPLY_INVALID)).isPositive();
    }
}
