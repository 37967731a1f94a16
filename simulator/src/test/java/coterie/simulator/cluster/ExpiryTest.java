package coterie.simulator.cluster;

import static coterie.simulator.cluster.ExpiringCluster.KEY;
import static coterie.simulator.cluster.ExpiringCluster.TIMEOUT_NANOS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.PutRequest;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.membership.metadata.Command;
import coterie.replication.shard.Event;
import coterie.replication.shard.ExpiryLoop;
import coterie.replication.shard.HintSettings;
import coterie.replication.shard.RepairSettings;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.Version;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.KeyRange;
import coterie.storage.SharedRecord;
import coterie.storage.table.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Scripted cases of expiry on whole nodes. Each passes, and fails with the faults that it is to
 * find.
 */
class ExpiryTest {
    private static final long YEAR_MILLIS = 365 * 86_400_000L;
    private static final long TTL_MILLIS = 8_000;
    private static final int OUTSIDER = 3;

    /** After this long, a value with {@link #TTL_MILLIS} has been freed. */
    private static final long FREED_MILLIS = TTL_MILLIS + ExpiryLoop.MARGIN_MILLIS + 2_500;

    enum Case {
        A_CLOCK_IS_A_YEAR_AHEAD(
                nodes -> oneWrongClock(nodes, 0, YEAR_MILLIS),
                ExpiryFault.OWN_CLOCK_FREES,
                ExpiryFault.MEDIAN_OF_HEARD),
        A_CLOCK_IS_A_YEAR_BEHIND(
                nodes -> oneWrongClock(nodes, 0, -YEAR_MILLIS), ExpiryFault.OWN_CLOCK_STAMPS),
        A_READERS_CLOCK_IS_A_YEAR_AHEAD(
                nodes -> oneWrongClock(nodes, OUTSIDER, YEAR_MILLIS), ExpiryFault.STRONG_OWN_CLOCK),
        ALL_CLOCKS_JUMP_AHEAD(
                nodes -> allClocksJump(nodes, YEAR_MILLIS), ExpiryFault.TRUSTS_JUMPED),
        ALL_CLOCKS_JUMP_BACK(ExpiryTest::allClocksJumpBackAndReturn, ExpiryFault.TRUSTS_JUMPED),
        VALUES_EXPIRE_ON_TIME(
                nodes -> expireOnTime(nodes, 0, () -> {}),
                ExpiryFault.NO_MARGIN,
                ExpiryFault.INDEX_WRITES_ONLY,
                ExpiryFault.TTL_ON_ARRIVAL),
        AN_EXPIRY_AFTER_2038(ExpiryTest::after2038, ExpiryFault.TIME_OF_32_BITS),
        ANOTHER_REPLICA_HAS_AN_OLDER_VALUE(ExpiryTest::olderValue, ExpiryFault.REMOVES_RECORD),
        BLIND_WRITES_DO_NOT_FILL_A_KEY(ExpiryTest::blindWrites, ExpiryFault.KEEPS_EXPIRED),
        THE_LOSER_OF_AN_EXPIRED_LAST_WRITE_STAYS_HIDDEN(
                ExpiryTest::lastWrite, ExpiryFault.HIDES_FIRST),
        REPLICAS_WITH_EQUAL_CONTEXTS_CONVERGE(ExpiryTest::equalContexts, ExpiryFault.STRICT_MERGE),
        AN_EXPIRED_KEY_IS_REPAIRED_ONCE(ExpiryTest::repairedOnce, ExpiryFault.REPAIRS_TWICE),
        A_VALUE_IS_RENEWED_BETWEEN_SCAN_AND_COMMIT(ExpiryTest::renewed, ExpiryFault.FREES_RENEWED),
        A_STRONG_KEY_STAYS_EXPIRED_FOR_A_NODE_THAT_IS_BEHIND(
                ExpiryTest::strongStaysExpired, ExpiryFault.STRONG_HIDES),
        A_HELD_KEY_EXPIRES_AFTER_ITS_INTENT(ExpiryTest::heldKey, ExpiryFault.EXPIRES_HELD),
        A_CACHED_OUTLINE_EXPIRES(ExpiryTest::cachedOutline),
        A_RETRY_WITH_A_LATER_EXPIRY_IS_THE_SAME_REQUEST(ExpiryTest::retries),
        A_NODE_WITHOUT_CLUSTER_TIME_FREES_NOTHING(ExpiryTest::withoutTime),
        A_RESTORED_DIRECTORY_FREES_ITS_VALUES_AGAIN(ExpiryTest::restored),
        KEYS_WITHOUT_AN_EXPIRY_CAUSE_NO_ROW_AND_NO_SCAN(ExpiryTest::withoutExpiry);

        @SuppressWarnings("ImmutableEnumChecker") // the scripts have no state
        private final Consumer<ExpiringCluster> script;

        @SuppressWarnings("ImmutableEnumChecker") // an immutable list
        private final List<ExpiryFault> finds;

        Case(Consumer<ExpiringCluster> script, ExpiryFault... finds) {
            this.script = script;
            this.finds = List.of(finds);
        }

        void run(ExpiryFault fault) {
            ExpiringCluster nodes = new ExpiringCluster(fault);
            script.accept(nodes);
            assertThat(nodes.cluster.findings().violations()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void theCasePasses(Case one) {
        one.run(ExpiryFault.NONE);
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void thePlantedFaultIsFound(ExpiryFault fault) {
        List<Case> cases =
                Stream.of(Case.values()).filter(one -> one.finds.contains(fault)).toList();
        assertThat(cases)
                .isNotEmpty()
                .allSatisfy(one ->
                        assertThatThrownBy(() -> one.run(fault))
                                .isInstanceOf(AssertionError.class));
    }

    /** The node restarts, so that it does not know of the jump and reports its clock. */
    private static void oneWrongClock(ExpiringCluster nodes, int node, long skewMillis) {
        nodes.machines.get(node).setClockSkewMillis(skewMillis);
        nodes.restart(node);
        expireOnTime(nodes, node, () -> {});
    }

    private static void allClocksJump(ExpiringCluster nodes, long millis) {
        expireOnTime(nodes, 0, () -> nodes.setClocks(millis));
    }

    private static void allClocksJumpBackAndReturn(ExpiringCluster nodes) {
        nodes.setClocks(-YEAR_MILLIS);
        nodes.pass(5_000);
        expireOnTime(nodes, 0, () -> nodes.setClocks(0));
    }

    private static void expireOnTime(ExpiringCluster nodes, int writer, Runnable meanwhile) {
        Content value = nodes.value(writer, "a", TTL_MILLIS);
        nodes.put(writer, value, null, 3);
        nodes.putStrong(writer, value);
        meanwhile.run();
        nodes.pass(TTL_MILLIS - 2_000);
        for (int node = 0; node <= OUTSIDER; node++) {
            assertThat(nodes.get(node)).containsExactly("a");
            assertThat(nodes.strong(node, StrongRequest.Read.READ))
                    .isInstanceOf(StrongOutcome.Found.class);
        }
        assertThat(nodes.listed(writer)).isEqualTo(2);

        nodes.pass(5_000);
        assertThat(nodes.listed(writer)).isZero();
        for (int node = 0; node <= OUTSIDER; node++) {
            assertThat(nodes.get(node)).isEmpty();
        }
        assertThat(nodes.rows(ShardTable.EXPIRIES)).as("rows within the margin").isEqualTo(6);

        nodes.pass(ExpiryLoop.MARGIN_MILLIS);
        assertThat(nodes.rows(ShardTable.EXPIRIES)).isZero();
        for (int node = 0; node < OUTSIDER; node++) {
            assertThat(nodes.stored(node).values())
                    .extracting(Sibling::value)
                    .containsExactly(new Tombstone(value.expiresAtMillis()));
        }
        assertThat(nodes.strong(writer, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
    }

    private static void after2038(ExpiringCluster nodes) {
        nodes.put(0, nodes.value(0, "a", 20 * YEAR_MILLIS), null, 3);
        nodes.pass(2_000);
        assertThat(nodes.get(OUTSIDER)).containsExactly("a");
    }

    private static void olderValue(ExpiringCluster nodes) {
        CausalContext old = nodes.put(0, NamedValues.named("old", 0), null, 3);
        nodes.missWrites(2);
        nodes.put(0, nodes.value(0, "new", TTL_MILLIS), old, 2);
        nodes.pass(FREED_MILLIS);
        assertThat(nodes.stored(2).isAbsent()).isFalse();
        nodes.missWrites();
        assertThat(nodes.get(OUTSIDER)).isEmpty();
        assertThat(nodes.stored(2).isAbsent()).isTrue();
    }

    private static void blindWrites(ExpiringCluster nodes) {
        nodes.put(0, NamedValues.named("lasting", 0), null, 3);
        for (int i = 0; i < 10; i++) {
            nodes.put(0, nodes.value(0, "v" + i, 300), null, 3);
            nodes.pass(500);
        }
        assertThat(nodes.get(OUTSIDER)).containsExactly("lasting");
    }

    private static void lastWrite(ExpiringCluster nodes) {
        BucketProperties usual = BucketProperties.DEFAULT;
        Command set =
                new Command.SetBucket(
                        KEY.bucket(),
                        new BucketProperties(
                                3,
                                usual.r(),
                                usual.w(),
                                usual.kind(),
                                BucketProperties.Conflict.LAST_WRITE_WINS));
        nodes.ask(listener -> nodes.node(0).propose(set, TIMEOUT_NANOS, listener::accept));
        nodes.missWrites(0, 1, 2);
        nodes.pass(1_000);
        nodes.put(0, NamedValues.named("loser", 0), null, 1);
        nodes.put(1, nodes.value(1, "winner", TTL_MILLIS), null, 1);
        nodes.missWrites();
        assertThat(nodes.get(OUTSIDER)).containsExactly("winner");
        nodes.pass(TTL_MILLIS + 1_000);
        assertThat(nodes.get(OUTSIDER)).isEmpty();
        nodes.pass(FREED_MILLIS - TTL_MILLIS);
        assertThat(nodes.get(OUTSIDER)).isEmpty();
        assertThat(nodes.listed(OUTSIDER)).isZero();
    }

    /** One replica drops an expired sibling, and another learns that write's dot from a client. */
    private static void equalContexts(ExpiringCluster nodes) {
        Sibling expired =
                new Sibling(new Dot(new Actor(7, 1), 1), 0, nodes.value(0, "expired", -1));
        Sibling live = new Sibling(new Dot(new Actor(8, 1), 1), 0, NamedValues.named("live", 0));
        Siblings both =
                Siblings.NONE.write(CausalContext.EMPTY, expired).write(CausalContext.EMPTY, live);
        Siblings dropped = Siblings.of(both.context(), List.of(live));
        for (int node = 0; node < OUTSIDER; node++) {
            Message store =
                    new WriteRequest.Replicate(
                            0,
                            nodes.node(0).topology().epoch(),
                            KEY,
                            new SharedRecord(node == 0 ? dropped : both, 3),
                            null,
                            1_000);
            nodes.node(node).peerListener().received(nodes.machines.get(OUTSIDER).id(), store);
        }
        nodes.pass(100);
        assertThat(nodes.get(OUTSIDER)).containsExactly("live");
        nodes.repair();
        assertThat(List.of(nodes.stored(0), nodes.stored(1), nodes.stored(2)))
                .containsOnly(dropped);
    }

    /** A replica without cluster time gets the tombstone by repair. */
    private static void repairedOnce(ExpiringCluster nodes) {
        nodes.put(0, nodes.value(0, "a", TTL_MILLIS), null, 3);
        loseTime(nodes, 2);
        nodes.pass(FREED_MILLIS);
        assertThat(nodes.stored(2)).isNotEqualTo(nodes.stored(0));
        nodes.repair();
        nodes.repair();
        assertThat(nodes.count(Event.KEY_REPAIRED)).isEqualTo(1);
        assertThat(nodes.stored(2)).isEqualTo(nodes.stored(0));
        assertThat(nodes.rows(ShardTable.EXPIRIES)).isZero();
    }

    private static void loseTime(ExpiringCluster nodes, int node) {
        NodeId id = nodes.machines.get(node).id();
        nodes.interceptor.loses = (to, message) -> to.equals(id) && message instanceof LeaseGrant;
        nodes.restart(node);
    }

    private static void withoutTime(ExpiringCluster nodes) {
        Content value = nodes.value(0, "a", YEAR_MILLIS / 2);
        nodes.put(0, value, null, 3);
        nodes.putStrong(0, value);
        nodes.machines.get(0).setClockSkewMillis(YEAR_MILLIS);
        loseTime(nodes, 0);
        // It is the key's first primary, so the others have to propose in its place.
        for (int node = 0; node <= OUTSIDER; node++) {
            nodes.putStrong(node, value);
            assertThat(nodes.strong(node, StrongRequest.Read.READ))
                    .isInstanceOf(StrongOutcome.Found.class);
        }
        nodes.interceptor.loses = (_, message) -> message instanceof LeaseGrant;
        nodes.restart(1);
        nodes.restart(2);
        assertThat(nodes.strong(0, StrongRequest.Read.READ))
                .isEqualTo(Failure.NotReady.NO_CLUSTER_TIME);
        assertThat(nodes.strong(1, new StrongRequest.Change(Condition.Absent.ABSENT, value)))
                .isEqualTo(Failure.NotReady.NO_CLUSTER_TIME);
        assertThat(nodes.stored(0).isAbsent()).isFalse();
        nodes.missWrites();
        nodes.pass(2_000);
        assertThat(nodes.get(0)).containsExactly("a");
        assertThat(nodes.strong(0, StrongRequest.Read.READ))
                .isInstanceOf(StrongOutcome.Found.class);
    }

    private static void renewed(ExpiringCluster nodes) {
        nodes.interceptor.scanDelayMillis = 4_000;
        CausalContext seen =
                nodes.put(0, nodes.value(0, "old", -ExpiryLoop.MARGIN_MILLIS), null, 3);
        nodes.pass(2_000);
        assertThat(nodes.stored(0).isAbsent()).isFalse();
        nodes.put(0, nodes.value(0, "new", YEAR_MILLIS), seen, 3);
        nodes.pass(5_000);
        assertThat(nodes.get(OUTSIDER)).containsExactly("new");
        assertThat(nodes.rows(ShardTable.EXPIRIES)).isEqualTo(3);
    }

    private static void strongStaysExpired(ExpiringCluster nodes) {
        nodes.putStrong(0, nodes.value(0, "a", 1_000));
        nodes.interceptor.loses = (_, message) -> message instanceof LeaseGrant;
        nodes.pass(100);
        long behind = nodes.node(1).clusterMillis() - 2_000;
        nodes.node(1).clock().granted(behind, behind);
        nodes.pass(1_000);
        assertThat(nodes.strong(1, StrongRequest.Read.READ))
                .isInstanceOf(StrongOutcome.Found.class);
        assertThat(nodes.strong(OUTSIDER, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
        assertThat(nodes.strong(1, StrongRequest.Read.READ)).isEqualTo(StrongOutcome.Absent.ABSENT);
    }

    private static void heldKey(ExpiringCluster nodes) {
        Version version = nodes.putStrong(0, nodes.value(0, "a", 1_000));
        Consumer<StrongRequest.Action> holds =
                action -> {
                    Object outcome =
                            nodes.ask(listener ->
                                    nodes.node(OUTSIDER)
                                            .step(
                                                    new StrongRequest(
                                                            KEY, action, null, TIMEOUT_NANOS),
                                                    listener::accept));
                    assertThat(
                                    outcome instanceof StrongOutcome.Unresolved seen
                                            ? seen.state().isPresent()
                                            : outcome instanceof StrongOutcome.Changed)
                            .isTrue();
                };
        holds.accept(
                new StrongRequest.Intend(
                        new Intent("t", new Version(9, 9), null),
                        new Condition.Unchanged(version)));
        nodes.pass(2_000);
        holds.accept(StrongRequest.Inspect.INSPECT);
        // The intent has no transaction record, so a read finds it void.
        assertThat(nodes.strong(OUTSIDER, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
    }

    private static void cachedOutline(ExpiringCluster nodes) {
        Version version = nodes.putStrong(0, nodes.value(0, "a", 1_000));
        nodes.pass(1_500);
        assertThat(
                        nodes.strong(
                                0,
                                new StrongRequest.Change(
                                        new Condition.Unchanged(version),
                                        NamedValues.named("b", 0))))
                .isEqualTo(new StrongOutcome.ConditionFailed(null));
        Object seen =
                nodes.ask(listener ->
                        nodes.node(0)
                                .step(
                                        new StrongRequest(
                                                KEY,
                                                StrongRequest.Inspect.INSPECT,
                                                null,
                                                TIMEOUT_NANOS),
                                        listener::accept));
        assertThat(((StrongOutcome.Unresolved) seen).state().version())
                .isNotNull()
                .isNotEqualTo(version);
    }

    private static void retries(ExpiringCluster nodes) {
        Function<String, Object> write =
                ttl ->
                        nodes.strong(
                                OUTSIDER,
                                new StrongRequest.Change(
                                        Condition.Always.ALWAYS,
                                        nodes.value(OUTSIDER, "a", 60_000),
                                        "id",
                                        ttl));
        Function<String, Object> transact =
                ttl -> {
                    TransactionRequest.Part part =
                            new TransactionRequest.Part(
                                    KEY, Condition.Always.ALWAYS, nodes.value(0, "b", 60_000), ttl);
                    return nodes.ask(listener ->
                            nodes.node(0)
                                    .strongKeys()
                                    .transact(
                                            new TransactionRequest(
                                                    "t", List.of(part), null, TIMEOUT_NANOS),
                                            listener::accept));
                };
        for (Function<String, Object> send : List.of(write, transact)) {
            Object first = send.apply("1m");
            nodes.pass(500);
            assertThat(first)
                    .isInstanceOfAny(
                            StrongOutcome.Changed.class, TransactionOutcome.Committed.class)
                    .isEqualTo(send.apply("1m"));
            assertThat(send.apply("60s")).isEqualTo(StrongOutcome.IdInUse.ID_IN_USE);
        }
    }

    private static void restored(ExpiringCluster nodes) {
        Content value = nodes.value(0, "a", TTL_MILLIS);
        nodes.put(0, value, null, 3);
        nodes.putStrong(0, value);
        nodes.pass(100);
        Machine machine = nodes.machines.get(1);
        List<SimulatedDisk> copies = machine.disks().copies();
        byte[] lives = machine.lives().found();
        nodes.pass(FREED_MILLIS);
        machine.crash();
        machine.putBack(copies, lives);
        machine.copyFiles();
        assertThat(nodes.rows(ShardTable.EXPIRIES)).isEqualTo(2);
        machine.start();
        nodes.pass(20_000);
        assertThat(nodes.get(1)).isEmpty();
        assertThat(nodes.strong(1, StrongRequest.Read.READ)).isEqualTo(StrongOutcome.Absent.ABSENT);
        assertThat(nodes.rows(ShardTable.EXPIRIES)).isZero();
    }

    private static void withoutExpiry(ExpiringCluster nodes) {
        nodes.put(0, NamedValues.named("a", 0), null, 3);
        nodes.putStrong(0, NamedValues.named("a", 0));
        nodes.pass(3_000);
        assertThat(nodes.rows(ShardTable.EXPIRIES)).isZero();
        assertThat(nodes.interceptor.expiryScans).isZero();
    }

    private static void load(
            ExpiringCluster nodes, int first, int count, Content value, boolean isStrong) {
        List<Object> outcomes = new ArrayList<>();
        for (int i = first; i < first + count; i++) {
            Key key = Key.of(KEY.bucket(), Integer.toString(i).getBytes(UTF_8));
            if (isStrong) {
                nodes.node(i % 4)
                        .strongKeys()
                        .strong(
                                new StrongRequest(
                                        key,
                                        new StrongRequest.Change(Condition.Always.ALWAYS, value),
                                        null,
                                        TIMEOUT_NANOS),
                                outcomes::add);
            } else {
                nodes.node(i % 4)
                        .ordinaryKeys()
                        .put(
                                new PutRequest(
                                        key,
                                        value,
                                        null,
                                        3,
                                        ReplicaCount.Word.ALL,
                                        null,
                                        TIMEOUT_NANOS),
                                outcomes::add);
            }
        }
        nodes.pass(100);
        assertThat(outcomes).hasSize(count).noneMatch(Failure.class::isInstance);
    }

    @Tag("ci")
    @Test
    void manyValuesThatExpireTogetherAreFreedWithinTheBudget() {
        int keys = Integer.getInteger("expiring.keys", 4_000);
        Scenario.RepairConfig usual = Scenario.RepairConfig.WITHOUT_HINTS;
        // Each second, a shard may free two pages of rows.
        ExpiringCluster nodes =
                new ExpiringCluster(
                        ExpiryFault.NONE,
                        new Scenario.RepairConfig(
                                usual.hints(), usual.hintBytes(), usual.repair(), 16 << 10));
        Content value = nodes.value(0, "a", keys * 2L);
        for (int first = 0; first < keys; first += 50) {
            load(nodes, first, 50, value, false);
        }
        nodes.pass(
                value.expiresAtMillis()
                        + ExpiryLoop.MARGIN_MILLIS
                        + 2_000
                        - nodes.node(0).clusterMillis());
        assertThat(nodes.count(Event.RECORD_EXPIRED)).isBetween(1, 6 * 8 * 128);
        nodes.pass(3_000);
        assertThat(nodes.node(0).overdueExpiryMillis() + nodes.node(1).overdueExpiryMillis())
                .isPositive();
        nodes.pass(keys * 5L);
        assertThat(nodes.count(Event.RECORD_EXPIRED)).isEqualTo(3 * keys);
        assertThat(nodes.rows(ShardTable.EXPIRIES) + nodes.node(0).overdueExpiryMillis()).isZero();
    }

    @Tag("ci")
    @Test
    void aSteadyLoadReachesASteadySizeAndLeavesNothing() {
        ExpiringCluster nodes =
                new ExpiringCluster(
                        ExpiryFault.NONE,
                        new Scenario.RepairConfig(
                                HintSettings.DEFAULT,
                                1 << 20,
                                new RepairSettings(true, 5_000, 2_000),
                                0));
        int idle = size(nodes);
        int[] peaks = new int[3];
        for (int second = 0; second < 150; second++) {
            load(nodes, 4 * second, 3, nodes.value(0, "a", 1_000), false);
            load(nodes, 4 * second + 3, 1, nodes.value(0, "a", 1_000), true);
            nodes.pass(800);
            peaks[second / 50] = Math.max(peaks[second / 50], size(nodes) - idle);
        }
        assertThat(peaks[2]).isPositive().isLessThan(peaks[1] * 5 / 4);
        nodes.pass(45_000);
        assertThat(size(nodes)).isEqualTo(idle);
    }

    private static int size(ExpiringCluster nodes) {
        return Stream.of(
                        ShardTable.RECORDS,
                        ShardTable.LISTING,
                        ShardTable.TOMBSTONES,
                        ShardTable.CELLS,
                        ShardTable.CELL_LISTING,
                        ShardTable.EXPIRIES)
                .mapToInt(nodes::rows)
                .sum();
    }

    @Test
    void aRangeReadHidesExpiredValues() {
        ExpiringCluster at = new ExpiringCluster(ExpiryFault.NONE);
        Key key = ExpiringCluster.KEY;
        KeyRange all =
                new KeyRange(
                        key.bucket(),
                        at.cluster.partitioner().of(key),
                        new byte[0],
                        null,
                        null,
                        false);
        RangeRequest read = new RangeRequest(all, 9, 99, null, ExpiringCluster.TIMEOUT_NANOS);
        for (long ttlMillis : List.of(-5_000L, 60_000L)) {
            at.put(0, at.value(0, "v", ttlMillis), null, 3);
            Object ordinary =
                    at.ask(listener -> at.node(0).ordinaryKeys().range(read, listener::accept));
            at.putStrong(0, at.value(0, "v", ttlMillis));
            Object strong =
                    at.ask(listener -> at.node(0).strongKeys().rangeStrong(read, listener::accept));

            assertThat(List.of(ordinary, strong))
                    .map(page -> ((RangeOutcome.Page) page).entries().size())
                    .containsOnly(ttlMillis < 0 ? 0 : 1);
        }
    }

    @Test
    void concurrentTouchesAreReadAsOneValueWithTheLatestExpiry() {
        ExpiringCluster touched = new ExpiringCluster(ExpiryFault.NONE);
        CausalContext seen = touched.put(0, touched.value(0, "v", 5_000), null, 3);
        Content longest = touched.value(0, "v", 60_000);
        touched.put(0, touched.value(0, "v", 2_000), seen, 3);
        touched.put(1, longest, seen, 3);
        touched.put(2, longest, seen, 3);
        assertThat(touched.get(3)).containsExactly("v");
        touched.pass(3_000);
        assertThat(touched.get(3)).containsExactly("v");
        touched.put(1, touched.value(1, "other", 9_000), seen, 3);
        assertThat(touched.get(3)).containsExactlyInAnyOrder("v", "other");
    }
}
