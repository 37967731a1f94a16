package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.message.PeerRequest;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.ListRegisters.Listed;
import coterie.features.scan.RangePage;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.Node;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.storage.scan.KeyRange;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Counts the work of range reads and listings that pass many deleted keys. The property {@code
 * deleted.keys} sets their number.
 */
class DeletedKeysTest {

    @Test
    void expandedRunHasEachBallotAndFitsIntoOneReply() {
        RangeCluster cluster = new RangeCluster(true, RangeFault.NONE);
        cluster.storeAll(0, RegisterRequest.MAX_REGISTERS + 1, 1, null, cluster.primaryA);
        ListRegisters request =
                new ListRegisters(
                        1,
                        cluster.nodes.membership().epoch(),
                        RangeCluster.BUCKET,
                        new byte[0],
                        ListRequest.MAX_LIMIT,
                        new ListPartitions.Start(cluster.partition, null));

        cluster.nodes
                .node(cluster.primaryA)
                .peerListener()
                .onMessage(ScriptedCluster.id(cluster.nonPrimary), request);
        cluster.nodes.advanceMillis(10);

        Listed reply = cluster.nodes.sentBy(cluster.primaryA, Listed.class).getFirst();
        assertThat(reply.hasMore()).isTrue();
        assertThat(reply.entries())
                .hasSize(RegisterRequest.MAX_REGISTERS)
                .allMatch(entry -> !entry.isPresent() && entry.ballot().equals(cluster.ballot(1)));
    }

    private static final int MANY = Integer.getInteger("deleted.keys", 5_000);

    private static String name(int number) {
        return Integer.toString(10_000_000 + number);
    }

    private static Key key(int number) {
        return RangeCluster.key(name(number));
    }

    private static List<Key> range(
            RangeCluster cluster, String prefix, boolean reverse, int limit) {
        KeyRange keys =
                new KeyRange(
                        RangeCluster.BUCKET,
                        cluster.partition,
                        prefix.getBytes(UTF_8),
                        null,
                        null,
                        reverse);
        return cluster
                .readPage(
                        cluster.primaryA,
                        new RangeRequest(keys, limit, 1 << 20, null, TIMEOUT_NANOS))
                .entries()
                .stream()
                .map(RangeOutcome.Entry::key)
                .toList();
    }

    private static List<Key> list(RangeCluster cluster, boolean isStrong, int limit) {
        ListRequest request =
                new ListRequest(
                        RangeCluster.BUCKET,
                        RangeCluster.key("").bytes(),
                        null,
                        limit,
                        TIMEOUT_NANOS);
        List<ListOutcome> outcomes = new ArrayList<>();
        Node node = cluster.nodes.node(cluster.primaryA);
        if (isStrong) {
            node.strongKeys().listStrong(request, outcomes::add);
        } else {
            node.ordinaryKeys().list(request, outcomes::add);
        }
        return ((ListOutcome.Listed) StrongScriptedCluster.awaitOutcome(cluster.nodes, outcomes))
                .keys().stream().map(key -> Key.of(RangeCluster.BUCKET, key)).toList();
    }

    /**
     * Returns the least that one of several reads allocates. All nodes run on this thread, and
     * allocate for every row that they visit or send.
     */
    private static long allocatedBytes(Key expected, Supplier<List<Key>> read) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 5; i++) {
            long before = threads.getCurrentThreadAllocatedBytes();
            List<Key> keys = read.get();
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
            assertThat(keys).containsExactly(expected);
        }
        return least;
    }

    /** One live key lies in the middle of the deleted ones. */
    private static Map<String, Long> costsWithAMemberDown(boolean isStrong, int deleted) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        cluster.nodes.crash(cluster.primaryC);
        cluster.storeAll(0, deleted, 1, null, cluster.primaryA, cluster.primaryB);
        cluster.store(name(deleted / 2), 2, "v", cluster.primaryA, cluster.primaryB);
        cluster.nodes.shard(cluster.primaryB).requestFlush();
        cluster.await(() -> !cluster.nodes.shard(cluster.primaryB).hasUnflushedWrites());
        Key live = key(deleted / 2);
        return Map.of(
                "range", allocatedBytes(live, () -> range(cluster, "c/", false, 1)),
                "reverse range", allocatedBytes(live, () -> range(cluster, "c/", true, 1)),
                "partition", allocatedBytes(live, () -> range(cluster, "", false, 10)),
                "listing", allocatedBytes(live, () -> list(cluster, isStrong, 10)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void costDoesNotGrowWithDeletedKeysThatCannotBePurged(boolean isStrong) {
        Map<String, Long> few = costsWithAMemberDown(isStrong, 200);
        Map<String, Long> many = costsWithAMemberDown(isStrong, MANY);

        assertThat(many)
                .allSatisfy(
                        (read, bytes) -> assertThat(bytes).as(read).isLessThan(3 * few.get(read)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaThatMissedAllDeletesIsBypassed(boolean isStrong) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        cluster.storeAll(0, 1_000, 1, "old", cluster.primaryA);
        cluster.storeAll(0, 1_000, 2, null, cluster.primaryB, cluster.primaryC);
        cluster.store(name(1_000), 1, "v", cluster.primaryA, cluster.primaryB, cluster.primaryC);

        assertThat(range(cluster, "c/", false, 1)).containsExactly(key(1_000));
        if (isStrong) {
            assertThat(list(cluster, true, 1)).containsExactly(key(1_000));
        }
        assertThat(cluster.nodes.sentBy(cluster.primaryA, PeerRequest.class)).hasSizeLessThan(15);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void differingTombstoneInALongRunIsFoundAndWrittenBack(boolean isStrong) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        cluster.storeAll(0, 2_000, 1, null, cluster.primaryA, cluster.primaryB, cluster.primaryC);
        cluster.store(name(1_234), 2, "v", cluster.primaryA, cluster.primaryC);
        cluster.store(name(1_234), 3, null, cluster.primaryA);

        assertThat(cluster.readValuesWithout(cluster.primaryC, cluster.primaryA)).isEmpty();
        assertThat(cluster.nodes.sentBy(cluster.primaryB, RangePage.class))
                .hasSizeLessThanOrEqualTo(6)
                .flatMap(RangePage::rows)
                .hasSizeLessThan(100);
        assertThat(cluster.readValuesWithout(cluster.primaryA, cluster.primaryC)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsMatchAModelWhenEachReplicaMissesSomeChanges(boolean isStrong) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        SplittableRandom random = new SplittableRandom(1);
        TreeMap<Integer, Key> live = new TreeMap<>();
        cluster.storeAll(0, 500, 1, null, cluster.primaryA, cluster.primaryB, cluster.primaryC);
        for (int step = 2; step < 120; step++) {
            boolean isDelete = !live.isEmpty() && random.nextInt(5) < 2;
            int number =
                    isDelete
                            ? List.copyOf(live.keySet()).get(random.nextInt(live.size()))
                            : random.nextInt(550);
            live.compute(number, (_, _) -> isDelete ? null : key(number));
            int first = random.nextInt(3);
            cluster.store(
                    name(number),
                    step,
                    isDelete ? null : "v",
                    cluster.replica(first),
                    cluster.replica((first + 1) % 3));
            int limit = random.nextInt(1, 20);
            if (isStrong) {
                assertThat(list(cluster, true, limit))
                        .isEqualTo(live.values().stream().limit(limit).toList());
            }
            if (step % 4 == 0) {
                boolean reverse = random.nextBoolean();
                assertThat(range(cluster, "c/", reverse, limit))
                        .isEqualTo(
                                (reverse ? live.descendingMap() : live)
                                        .values().stream().limit(limit).toList());
            }
        }
    }
}
