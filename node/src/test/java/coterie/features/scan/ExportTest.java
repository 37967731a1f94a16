package coterie.features.scan;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.property.Property;
import coterie.storage.PendingRepairChange;
import coterie.storage.scan.ListedRecord;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** An export's listing, and its reads of the keys that the listing leaves open, on five nodes. */
class ExportTest {

    private static final Key KEY = ShardFixture.key(0);
    private static final Siblings OLD = ShardFixture.siblingsWithCounter(1);
    private static final Siblings NEW = replacing(OLD, new Content("a/b", new byte[] {2}));
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private ScriptedCluster cluster = newCluster(ClusterVersion.V0_11);
    private final List<String> replicas = replicasOf(KEY);
    private String coordinator = replicas.getLast();

    private static Siblings replacing(Siblings old, Value value) {
        return old.write(
                old.context(), ShardFixture.siblingsWithCounter(2, value).values().getFirst());
    }

    private static ScriptedCluster newCluster(ClusterVersion version) {
        ScriptedCluster cluster = new ScriptedCluster(5, 8, version);
        for (int i = 1; i <= 5; i++) {
            cluster.engine("n" + i)
                    .updatePendingRepairs(
                            new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        }
        cluster.advanceMillis(20);
        return cluster;
    }

    private List<String> replicasOf(Key key) {
        return TestRings.primaries(cluster.membership().ring(), key, 5).stream()
                .map(NodeId::value)
                .toList();
    }

    private void store(Key key, Siblings siblings, int... positions) {
        for (int position : positions) {
            cluster.store(replicasOf(key).get(position), key, siblings, 3);
        }
    }

    private <T> T await(Consumer<Consumer<T>> request) {
        List<T> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        for (int millis = 0; outcomes.isEmpty() && millis <= 5_100; millis++) {
            cluster.advanceMillis(1);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private ListOutcome list(@Nullable ReplicaCount r, byte @Nullable [] after, int limit) {
        ListRequest request =
                new ListRequest("b", new byte[0], after, limit, r, null, TIMEOUT_NANOS).forExport();
        return await(listener -> cluster.node(coordinator).ordinaryKeys().list(request, listener));
    }

    private ListOutcome.Listed list() {
        return (ListOutcome.Listed) list(null, null, 9);
    }

    private ReadOutcome read(Key key, @Nullable ReplicaCount r) {
        GetRequest request = new GetRequest(key, null, null, r, null, TIMEOUT_NANOS);
        return await(
                listener -> cluster.node(coordinator).ordinaryKeys().exportKey(request, listener));
    }

    @Test
    void exportHasTheLatestValueOnAnyPrimaryThatResponds() {
        Property.forAll(25, RandomGenerator::nextLong, seed -> check(new SplittableRandom(seed)));
    }

    private void check(RandomGenerator random) {
        cluster = newCluster(ClusterVersion.V0_11);
        String down = random.nextBoolean() ? "n5" : "";
        Map<Key, Siblings> expected = new TreeMap<>();
        for (int i = 10; i < 40; i++) {
            Key key = ShardFixture.key(i);
            Siblings latest = random.nextInt(4) == 0 ? replacing(OLD, Tombstone.TOMBSTONE) : NEW;
            Siblings found = Siblings.NONE;
            for (int position = 0; position < 3; position++) {
                int state = random.nextInt(6);
                Siblings stored = state == 0 ? Siblings.NONE : state == 1 ? OLD : latest;
                if (state > 0) {
                    store(key, stored, position);
                }
                if (!replicasOf(key).get(position).equals(down) && !found.equals(latest)) {
                    found = state == 0 ? found : stored;
                }
            }
            if (!found.isAbsent()) {
                expected.put(key, found);
            }
        }
        if (!down.isEmpty()) {
            cluster.stop(down);
        }
        assertThat(exportAll(random)).isEqualTo(expected);
    }

    private Map<Key, Siblings> exportAll(RandomGenerator random) {
        Map<Key, Siblings> exported = new TreeMap<>();
        byte[] after = null;
        do {
            coordinator = "n" + random.nextInt(1, 5);
            ListOutcome.Listed page = (ListOutcome.Listed) list(null, after, random.nextInt(1, 12));
            for (int i = 0; i < page.keys().size(); i++) {
                Key key = Key.of("b", page.keys().get(i));
                ReadOutcome.Read value = page.values().isEmpty() ? null : page.values().get(i);
                value = value == null ? (ReadOutcome.Read) read(key, null) : value;
                assertThat(value.isPartial() || page.isPartial()).isFalse();
                exported.put(key, value.siblings());
            }
            after = page.next();
        } while (after != null);
        return exported;
    }

    @Test
    void oneReplicaSendsAnAgreedRecord() {
        store(KEY, NEW, 0, 1, 2);

        assertThat(list().values()).map(ReadOutcome.Read::siblings).containsExactly(NEW);
        assertThat(replicas)
                .flatMap(node -> cluster.sentBy(node, ListPartitions.Pages.class))
                .flatMap(ListPartitions.Pages::pages)
                .flatMap(PartitionPage::entries)
                .filteredOn(entry -> entry.siblings() != null)
                .hasSize(1);
    }

    @Test
    void largeRecordIsLeftToARead() {
        store(KEY, replacing(OLD, new Content("a/b", new byte[ListedRecord.MAX_BYTES])), 0, 1, 2);

        assertThat(list().keys()).hasSize(1);
        assertThat(list().values()).isEmpty();
    }

    @Test
    void recordsBeyondThePagesBudgetAreLeftToReads() {
        Siblings large = replacing(OLD, new Content("a/b", new byte[ListedRecord.MAX_BYTES / 2]));
        long recordBytes = ListedRecord.bytesOf(large);
        int keys = (int) (2 * ListOperation.MAX_RECORD_BYTES / recordBytes);
        for (int i = 0; i < keys; i++) {
            store(ShardFixture.key(i), large, 0, 1, 2);
        }

        ListOutcome.Listed page = (ListOutcome.Listed) list(null, null, keys);

        assertThat(page.keys()).hasSize(keys);
        assertThat(page.values().stream().filter(Objects::nonNull).count() * recordBytes)
                .isBetween(recordBytes, ListOperation.MAX_RECORD_BYTES + recordBytes);
    }

    @Test
    void nodesOfTheLastReleaseAreAskedOnlyForKeys() {
        cluster = newCluster(ClusterVersion.V0_10);
        store(KEY, NEW, 0, 1, 2);

        assertThat(list().keys()).hasSize(1);
        assertThat(cluster.sentBy(coordinator, ListPartitions.class))
                .isNotEmpty()
                .allMatch(request -> request.detail() == ListPartitions.Detail.KEYS);
    }

    @Test
    void silentReplicaLeavesTimeToReadTheOthers() {
        store(KEY, OLD, 0, 1, 2);
        store(KEY, NEW, 2);
        cluster.setMessageFilter((to, message) ->
                !(to.value().equals(replicas.getFirst()) && message instanceof ReplicaRead));

        assertThat(((ReadOutcome.Read) read(KEY, null)).siblings()).isEqualTo(NEW);
    }

    @Test
    void withoutAnOverlapOnlyALowerRSucceedsAndIsPartial() {
        store(KEY, OLD, 0, 1, 2);
        cluster.stop(replicas.get(0));
        cluster.stop(replicas.get(1));

        assertThat(list(null, null, 9)).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(read(KEY, null)).isInstanceOf(Failure.QuorumNotMet.class);
        ReplicaCount one = ReplicaCount.Symbolic.ONE;
        assertThat(((ListOutcome.Listed) list(one, null, 9)).isPartial()).isTrue();
        assertThat(((ReadOutcome.Read) read(KEY, one)).isPartial()).isTrue();
    }
}
