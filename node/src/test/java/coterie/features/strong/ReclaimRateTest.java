package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.node.testkit.ScriptedCluster.id;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.RetentionClock;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Increment;
import coterie.cluster.shard.ExpiryLoop;
import coterie.cluster.status.ReclaimKind;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.Node;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reclaiming on three nodes in three regions, a round trip of 100 ms apart. Each has one shard with
 * the adaptive budget. The keys of a collection are all in one partition, and have one proposer.
 */
class ReclaimRateTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final Content VALUE = new Content("text/plain", new byte[] {1});
    private static final int KEYS_PER_SECOND = 5_000;
    private static final int TICKS_PER_SECOND = 50;
    private static final int BACKLOG_KEYS = 6_000;
    private static final long HOUR_MILLIS = 3_600_000;
    private static final int TOTALS_PER_MAP = 20;

    enum Garbage {
        DELETED,
        STRONG_DELETED,
        STRONG_EXPIRED
    }

    private final ScriptedCluster cluster =
            ScriptedCluster.withAdaptiveBudget(
                    Ring.initial(
                            NODES.stream()
                                    .map(name -> new Member(id(name), Member.DEFAULT_ZONE, 1, name))
                                    .toList(),
                            64));
    private final List<Object> failures = new ArrayList<>();
    private int keyCount;

    ReclaimRateTest() {
        NODES.forEach(node -> StrongScriptedCluster.registerDisk(cluster, node));
        cluster.advanceMillis(15_000);
        cluster.grantClusterTime();
        cluster.delayMessages(50);
    }

    /** Takes a tick for each hundred keys. */
    private void create(Garbage garbage, String bucket, int count, long expiryMillis) {
        for (int i = 1; i <= count; i++) {
            Node node = cluster.node(NODES.get(keyCount % NODES.size()));
            Key key = Key.of(bucket, ("all/" + keyCount++).getBytes(UTF_8));
            Content expiring = VALUE.expiringAt(expiryMillis);
            switch (garbage) {
                case DELETED -> put(node, key, VALUE, () -> put(node, key, Tombstone.TOMBSTONE));
                case STRONG_DELETED ->
                        change(node, key, VALUE, () -> change(node, key, Tombstone.TOMBSTONE));
                case STRONG_EXPIRED -> change(node, key, expiring);
            }
            if (i % (KEYS_PER_SECOND / TICKS_PER_SECOND) == 0) {
                cluster.advanceMillis(1_000 / TICKS_PER_SECOND);
                cluster.clearSentMessages();
            }
        }
    }

    private void put(Node node, Key key, Value value, Runnable... next) {
        WriteOptions overwrite = WriteOptions.DEFAULT.withOverwrite(true);
        KeyWrite store = new KeyWrite.Store(value);
        node.ordinaryKeys()
                .put(
                        new PutRequest(key, store, null, null, overwrite, TIMEOUT_NANOS, null),
                        then(next));
    }

    private void change(Node node, Key key, Value value, Runnable... next) {
        StrongRequest.Change change =
                new StrongRequest.Change(Condition.Always.ALWAYS, value, null);
        node.strongKeys().execute(new StrongRequest(key, change, null, TIMEOUT_NANOS), then(next));
    }

    private <T> Consumer<T> then(Runnable... next) {
        return outcome -> {
            if (outcome instanceof Failure) {
                failures.add(outcome);
            }
            List.of(next).forEach(Runnable::run);
        };
    }

    private long nowMillis() {
        return cluster.node("n1").clusterMillis();
    }

    private long rows(ShardTable table) {
        return cluster.disk("n1").recoverableRows(table).size();
    }

    /** The rate between a quarter and three quarters of the backlog. */
    private long drainRate(LongSupplier done, int total) {
        var _ = advanceUntil(done, total / 4);
        long before = done.getAsLong();
        long millis = advanceUntil(done, total * 3 / 4);
        long rate = (done.getAsLong() - before) * 1_000 / Math.max(1, millis);
        var _ = advanceUntil(done, total);
        assertThat(failures).isEmpty();
        return rate;
    }

    private long advanceUntil(LongSupplier done, long count) {
        long millis = 0;
        for (; done.getAsLong() < count; millis += 50) {
            assertThat(millis).as("virtual time").isLessThan(120_000);
            cluster.advanceMillis(50);
        }
        return millis;
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(strings = {"spread", "collection@"})
    void shardPurgesFiveThousandStrongTombstonesASecond(String bucket) {
        create(Garbage.STRONG_DELETED, bucket, BACKLOG_KEYS, Value.NEVER);
        cluster.advanceMillis(4_000);

        startRound("n1");

        assertThat(drainRate(() -> cluster.count(Event.STRONG_TOMBSTONE_PURGED), BACKLOG_KEYS))
                .isGreaterThanOrEqualTo(KEYS_PER_SECOND);
    }

    @Tag("ci")
    @Test
    void shardFreesFiveThousandExpiredStrongKeysASecond() {
        create(Garbage.STRONG_EXPIRED, "collection@", BACKLOG_KEYS, nowMillis() + 3_000);

        assertThat(drainRate(() -> cluster.count(Event.REGISTER_EXPIRED), BACKLOG_KEYS))
                .isGreaterThanOrEqualTo(KEYS_PER_SECOND);
    }

    /** Even a rejected increment leaves a receipt, and all receipts are in the key's partition. */
    @Tag("ci")
    @Test
    void shardPurgesFiveThousandReceiptsOfOneCounterASecond() {
        Key key = StrongScriptedCluster.key("counter");
        long rowsWithoutReceipts = rows(ShardTable.REGISTERS) + 1;
        for (int i = 1; i <= BACKLOG_KEYS; i++) {
            StrongRequest.Change increment =
                    new StrongRequest.Change(
                            Condition.Always.ALWAYS,
                            Increment.ZERO,
                            "id" + i,
                            "",
                            new Increment(1, 0, 100));
            cluster.node("n1")
                    .strongKeys()
                    .execute(new StrongRequest(key, increment, null, TIMEOUT_NANOS), then());
            if (i % 500 == 0) {
                cluster.advanceMillis(2_000);
            }
        }
        cluster.clearSentMessages();
        cluster.advanceMillis(RetentionClock.RETENTION_MILLIS + 2_000);

        int receipts = (int) (rows(ShardTable.REGISTERS) - rowsWithoutReceipts);
        assertThat(failures).isEmpty();
        assertThat(receipts).as("archived").isGreaterThan(BACKLOG_KEYS * 9 / 10);

        startRound("n1");

        assertThat(drainRate(() -> cluster.count(Event.STRONG_TOMBSTONE_PURGED), receipts))
                .isGreaterThanOrEqualTo(KEYS_PER_SECOND);
        cluster.advanceMillis(1_000);
        assertThat(rows(ShardTable.REGISTERS)).isEqualTo(rowsWithoutReceipts);
    }

    @Test
    void replicasLeaveAnExpiredKeyToItsProposer() {
        create(Garbage.STRONG_EXPIRED, "spread", 100, nowMillis() + 3_000);
        cluster.advanceMillis(1_000);
        cluster.clearSentMessages();

        cluster.advanceMillis(ExpiryLoop.DELETION_DELAY_MILLIS + 6_000);

        assertThat(cluster.count(Event.REGISTER_EXPIRED)).isEqualTo(100);
        NODES.forEach(
                node -> assertThat(cluster.sentBy(node, RegisterRequest.Propose.class)).isEmpty());
    }

    @Tag("ci")
    @Test
    void shardFoldsFiveThousandTotalsASecond() {
        int maps = 1_000;
        for (int i = 0; i < maps; i++) {
            createCounter(cluster.node("n1"), i);
            cluster.advanceMillis(1);
        }
        cluster.advanceMillis(1_000);
        cluster.jumpWallClocks(CounterFolding.RETRY_WINDOW_MILLIS);
        cluster.grantClusterTime();

        // One proof lets the replicas list the ids, and a later one allows the fold.
        long folded = 0;
        long peakPerSecond = 0;
        for (int second = 0; folded < maps; second++) {
            assertThat(second).as("virtual time").isLessThan(120);
            if (second % 10 == 0) {
                NODES.forEach(this::startRound);
            }
            cluster.advanceMillis(1_000);
            long before = folded;
            folded = cluster.count(Event.COUNTER_TOTALS_FOLDED);
            peakPerSecond = Math.max(peakPerSecond, folded - before);
        }

        assertThat(peakPerSecond * TOTALS_PER_MAP).isGreaterThanOrEqualTo(KEYS_PER_SECOND);
    }

    @Tag("ci")
    @Test
    void foldIsOverdueWhileAMemberIsDown() {
        ScriptedCluster small = new ScriptedCluster(3, 1);
        small.advanceMillis(10_000);
        small.grantClusterTime();
        Node first =
                small.node(small.membership().ring().replicas(PartitionId.of(0)).first().value());
        String last = first.self().value().equals("n3") ? "n2" : "n3";
        small.stop(last);
        createCounter(first, 0);

        small.advanceMillis(3 * HOUR_MILLIS + 60_000);
        assertThat(first.overdueMillis(ReclaimKind.FOLDS) / HOUR_MILLIS).isEqualTo(1);

        small.start(last);
        small.grantClusterTime();
        for (int round = 0; round < 3; round++) {
            NODES.forEach(node -> small.node(node).repair().startRound(_ -> {}));
            small.advanceMillis(10_000);
        }
        assertThat(small.count(Event.COUNTER_TOTALS_FOLDED)).isOne();
        assertThat(first.overdueMillis(ReclaimKind.FOLDS)).isZero();
    }

    private void createCounter(Node node, int number) {
        List<MapEntry> increments =
                IntStream.range(0, TOTALS_PER_MAP)
                        .mapToObj(i -> MapEntry.counter("n", "id" + i, 1))
                        .toList();
        KeyWrite update =
                new KeyWrite.UpdateMap(new MapUpdate(increments, List.of(), List.of(), 1 << 20));
        Key key = Key.of("collection@", ("all/" + number).getBytes(UTF_8));
        node.ordinaryKeys()
                .put(
                        new PutRequest(
                                key, update, null, null, WriteOptions.DEFAULT, TIMEOUT_NANOS, null),
                        then());
    }

    private void startRound(String node) {
        cluster.node(node).repair().startRound(_ -> {});
    }

    /** The fixture's interval of repair, which is not yet overdue, is an hour. */
    @Test
    void strongTombstonesAreOverdueWhileAReplicaIsDown() {
        create(Garbage.STRONG_DELETED, "spread", 100, Value.NEVER);
        cluster.advanceMillis(3_000);
        Node node = cluster.node("n1");
        assertThat(node.waitingStrongTombstones()).isEqualTo(100);
        assertThat(node.overdueMillis(ReclaimKind.STRONG_TOMBSTONES)).isZero();

        cluster.stop("n3");
        cluster.jumpWallClocks(3 * HOUR_MILLIS);
        cluster.clearSentMessages();
        startRound("n1");
        cluster.advanceMillis(3_000);
        assertThat(node.waitingStrongTombstones()).isEqualTo(100);
        assertThat(node.overdueMillis(ReclaimKind.STRONG_TOMBSTONES) / HOUR_MILLIS).isEqualTo(2);
        assertThat(cluster.sentBy("n1", RegisterRequest.AcceptorCall.class)).isEmpty();

        StrongScriptedCluster.start(cluster, "n3");
        cluster.advanceMillis(15_000);
        startRound("n1");
        cluster.advanceMillis(3_000);
        assertThat(node.waitingStrongTombstones()).isZero();
        assertThat(node.overdueMillis(ReclaimKind.STRONG_TOMBSTONES)).isZero();
    }

    @Test
    void strongTombstonesAreOverdueIfNoSweepRuns() {
        create(Garbage.STRONG_DELETED, "spread", 100, Value.NEVER);
        cluster.advanceMillis(3_000);

        cluster.jumpWallClocks(3 * HOUR_MILLIS);

        assertThat(cluster.node("n1").overdueMillis(ReclaimKind.STRONG_TOMBSTONES) / HOUR_MILLIS)
                .isEqualTo(2);
    }

    @Test
    void expiredValueThatItsProposerLacksIsFreedByAnotherReplica() {
        cluster.setMessageFilter((_, message) -> !(message instanceof RegisterRequest.Compare));
        String proposer = StrongScriptedCluster.primaries(cluster, "k").getFirst();
        String other = StrongScriptedCluster.primaries(cluster, "k").getLast();
        cluster.isolate(proposer);
        change(
                cluster.node(other),
                StrongScriptedCluster.key("k"),
                VALUE.expiringAt(nowMillis() + 3_000));
        cluster.advanceMillis(5_000);
        cluster.reconnect(proposer);

        cluster.advanceMillis(ExpiryLoop.DELETION_DELAY_MILLIS + 3_000);

        assertThat(failures).isEmpty();
        assertThat(cluster.sentBy(other, RegisterRequest.Propose.class)).isNotEmpty();
        assertThat(cluster.count(Event.REGISTER_EXPIRED)).isPositive();
        assertThat(cluster.node(other).overdueMillis(ReclaimKind.STRONG_EXPIRY)).isZero();
    }

    /** Time is scaled: a tombstone is kept for a second, and a round of repair begins every two. */
    @Tag("long")
    @Tag("soak")
    @ParameterizedTest
    @CsvSource({"DELETED, spread, 12", "STRONG_EXPIRED, collection@, 16"})
    void shardKeepsUpWithFiveThousandKeysASecond(
            Garbage garbage, String bucket, int warmUpSeconds) {
        var _ = peakRows(garbage, bucket, warmUpSeconds);
        long earlier = peakRows(garbage, bucket, 6);

        long later = peakRows(garbage, bucket, 6);

        assertThat(failures).isEmpty();
        System.out.println("rows: " + earlier + ", then " + later);
        assertThat(later - earlier).as("growth during 30,000 keys").isLessThan(3_000);
    }

    private long peakRows(Garbage garbage, String bucket, int seconds) {
        long peak = 0;
        for (int second = 0; second < seconds; second++) {
            if (second % 2 == 0) {
                NODES.forEach(this::startRound);
            }
            create(garbage, bucket, KEYS_PER_SECOND, nowMillis() + 1_000);
            peak = Math.max(peak, rows(ShardTable.RECORDS) + rows(ShardTable.REGISTERS));
        }
        return peak;
    }
}
