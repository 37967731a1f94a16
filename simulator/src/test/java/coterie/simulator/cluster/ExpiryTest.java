package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Intent;
import coterie.cluster.register.Version;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.shard.ExpiryLoop;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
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
 * Scripted expiry cases on complete nodes. Each must pass normally, and fail with each planted
 * fault that it lists.
 */
class ExpiryTest {
    private static final long YEAR_MILLIS = 365 * 86_400_000L;
    private static final long TTL_MILLIS = 8_000;
    private static final int NON_REPLICA = 3;

    /** After this long, a value with {@link #TTL_MILLIS} has been freed. */
    private static final long TIME_UNTIL_FREED_MILLIS =
            TTL_MILLIS + ExpiryLoop.DELETION_DELAY_MILLIS + 2_500;

    enum Case {
        A_CLOCK_IS_A_YEAR_AHEAD(
                cluster -> oneWrongClock(cluster, 0, YEAR_MILLIS),
                ExpiryFault.FREES_BY_LOCAL_CLOCK,
                ExpiryFault.TIME_WITHOUT_MAJORITY),
        A_CLOCK_IS_A_YEAR_BEHIND(
                cluster -> oneWrongClock(cluster, 0, -YEAR_MILLIS),
                ExpiryFault.TTL_FROM_LOCAL_CLOCK),
        A_READERS_CLOCK_IS_A_YEAR_AHEAD(
                cluster -> oneWrongClock(cluster, NON_REPLICA, YEAR_MILLIS),
                ExpiryFault.STRONG_EXPIRY_BY_LOCAL_CLOCK),
        ALL_CLOCKS_JUMP_AHEAD(
                cluster -> allClocksJump(cluster, YEAR_MILLIS), ExpiryFault.REPORTS_JUMPED_CLOCK),
        ALL_CLOCKS_JUMP_BACK(
                ExpiryTest::allClocksJumpBackAndReturn, ExpiryFault.REPORTS_JUMPED_CLOCK),
        VALUES_EXPIRE_ON_TIME(
                cluster -> assertValuesExpireOnTime(cluster, 0, () -> {}),
                ExpiryFault.NO_CLOCK_ERROR_MARGIN,
                ExpiryFault.INDEXES_ONLY_AT_COORDINATOR,
                ExpiryFault.TTL_ON_ARRIVAL),
        AN_EXPIRY_AFTER_2038(ExpiryTest::after2038, ExpiryFault.TRUNCATES_EXPIRY_TO_32_BITS),
        ANOTHER_REPLICA_HAS_AN_OLDER_VALUE(
                ExpiryTest::olderValueDoesNotReappear, ExpiryFault.REMOVES_RECORD),
        EXPIRED_SIBLINGS_DO_NOT_COUNT_TOWARDS_THE_LIMIT(
                ExpiryTest::blindWrites, ExpiryFault.WRITE_KEEPS_EXPIRED_SIBLINGS),
        LAST_WRITE_WINS_LOSER_STAYS_HIDDEN_AFTER_WINNER_EXPIRES(
                ExpiryTest::expiredWinnerStillHidesLoser, ExpiryFault.HIDES_BEFORE_PICKING_WINNER),
        REPLICAS_WITH_EQUAL_CONTEXTS_CONVERGE(
                ExpiryTest::equalContextsConverge, ExpiryFault.MERGE_REQUIRES_EQUAL_SIBLINGS),
        AN_EXPIRED_KEY_IS_REPAIRED_ONCE(
                ExpiryTest::expiredKeyIsRepairedOnce, ExpiryFault.MERGE_KEEPS_EXPIRED_VALUE),
        A_VALUE_IS_RENEWED_BETWEEN_SCAN_AND_COMMIT(
                ExpiryTest::renewedValueIsNotFreed, ExpiryFault.FREES_RENEWED_VALUE),
        A_STRONG_KEY_STAYS_EXPIRED_FOR_A_NODE_THAT_IS_BEHIND(
                ExpiryTest::strongStaysExpired, ExpiryFault.STRONG_EXPIRY_WITHOUT_DELETE),
        A_KEY_EXPIRES_ONLY_AFTER_ITS_INTENT_IS_RESOLVED(
                ExpiryTest::keyWithIntent, ExpiryFault.EXPIRES_DESPITE_INTENT),
        A_CACHED_REGISTER_STATE_EXPIRES(ExpiryTest::cachedRegisterState),
        A_RETRY_WITH_A_LATER_EXPIRY_IS_THE_SAME_REQUEST(ExpiryTest::retriesAreIdempotent),
        A_NODE_WITHOUT_CLUSTER_TIME_FREES_NOTHING(ExpiryTest::withoutClusterTime),
        A_RESTORED_DIRECTORY_FREES_ITS_VALUES_AGAIN(ExpiryTest::restoredValuesAreFreedAgain),
        KEYS_WITHOUT_AN_EXPIRY_CAUSE_NO_ROW_AND_NO_SCAN(ExpiryTest::withoutExpiry);

        @SuppressWarnings("ImmutableEnumChecker") // the scripts have no state
        private final Consumer<FourNodeCluster> script;

        @SuppressWarnings("ImmutableEnumChecker") // an immutable list
        private final List<ExpiryFault> detectedFaults;

        Case(Consumer<FourNodeCluster> script, ExpiryFault... detectedFaults) {
            this.script = script;
            this.detectedFaults = List.of(detectedFaults);
        }

        void run(ExpiryFault fault) {
            FourNodeCluster cluster = new FourNodeCluster(fault);
            script.accept(cluster);
            assertThat(cluster.simulation.violations().toList()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void casePassesWithoutFault(Case testCase) {
        testCase.run(ExpiryFault.NONE);
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedFaultIsDetected(ExpiryFault fault) {
        List<Case> cases =
                Stream.of(Case.values())
                        .filter(testCase -> testCase.detectedFaults.contains(fault))
                        .toList();
        assertThat(cases)
                .isNotEmpty()
                .allSatisfy(testCase ->
                        assertThatThrownBy(() -> testCase.run(fault))
                                .isInstanceOf(AssertionError.class));
    }

    /** The node restarts, so that it does not know of the jump and reports its clock. */
    private static void oneWrongClock(FourNodeCluster cluster, int node, long skewMillis) {
        cluster.machines.get(node).setClockSkewMillis(skewMillis);
        cluster.restart(node);
        assertValuesExpireOnTime(cluster, node, () -> {});
    }

    private static void allClocksJump(FourNodeCluster cluster, long millis) {
        assertValuesExpireOnTime(cluster, 0, () -> cluster.setAllClockSkews(millis));
    }

    private static void allClocksJumpBackAndReturn(FourNodeCluster cluster) {
        cluster.setAllClockSkews(-YEAR_MILLIS);
        cluster.advanceMillis(5_000);
        assertValuesExpireOnTime(cluster, 0, () -> cluster.setAllClockSkews(0));
    }

    private static void assertValuesExpireOnTime(
            FourNodeCluster cluster, int writer, Runnable afterWrites) {
        Content value = cluster.expiringValue(writer, "a", TTL_MILLIS);
        cluster.put(writer, value, null, 3);
        cluster.putStrong(writer, value);
        afterWrites.run();
        cluster.advanceMillis(TTL_MILLIS - 2_000);
        for (int node = 0; node <= NON_REPLICA; node++) {
            assertThat(cluster.get(node)).containsExactly("a");
            assertThat(cluster.executeStrong(node, StrongRequest.Read.READ))
                    .isInstanceOf(StrongOutcome.Found.class);
        }
        assertThat(cluster.listedKeyCount(writer)).isEqualTo(2);

        cluster.advanceMillis(5_000);
        assertThat(cluster.listedKeyCount(writer)).isZero();
        for (int node = 0; node <= NON_REPLICA; node++) {
            assertThat(cluster.get(node)).isEmpty();
        }
        assertThat(cluster.rowCount(ShardTable.EXPIRIES)).as("rows within the margin").isEqualTo(6);

        cluster.advanceMillis(ExpiryLoop.DELETION_DELAY_MILLIS);
        assertThat(cluster.rowCount(ShardTable.EXPIRIES)).isZero();
        for (int node = 0; node < NON_REPLICA; node++) {
            assertThat(cluster.storedSiblings(node).values())
                    .extracting(Sibling::value)
                    .containsExactly(new Tombstone(value.expiresAtMillis()));
        }
        assertThat(cluster.executeStrong(writer, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
    }

    private static void after2038(FourNodeCluster cluster) {
        cluster.put(0, cluster.expiringValue(0, "a", 20 * YEAR_MILLIS), null, 3);
        cluster.advanceMillis(2_000);
        assertThat(cluster.get(NON_REPLICA)).containsExactly("a");
    }

    private static void olderValueDoesNotReappear(FourNodeCluster cluster) {
        CausalContext oldContext = cluster.put(0, NamedValues.create("old", 0), null, 3);
        cluster.dropWritesTo(2);
        cluster.put(0, cluster.expiringValue(0, "new", TTL_MILLIS), oldContext, 2);
        cluster.advanceMillis(TIME_UNTIL_FREED_MILLIS);
        assertThat(cluster.storedSiblings(2).isAbsent()).isFalse();
        cluster.dropWritesTo();
        assertThat(cluster.get(NON_REPLICA)).isEmpty();
        assertThat(cluster.storedSiblings(2).isAbsent()).isTrue();
    }

    private static void blindWrites(FourNodeCluster cluster) {
        cluster.put(0, NamedValues.create("permanent", 0), null, 3);
        for (int i = 0; i < 10; i++) {
            cluster.put(0, cluster.expiringValue(0, "v" + i, 300), null, 3);
            cluster.advanceMillis(500);
        }
        assertThat(cluster.get(NON_REPLICA)).containsExactly("permanent");
    }

    private static void expiredWinnerStillHidesLoser(FourNodeCluster cluster) {
        BucketProperties defaults = BucketProperties.DEFAULT;
        Command set =
                new Command.SetBucket(
                        KEY.bucket(),
                        new BucketProperties(
                                3,
                                defaults.r(),
                                defaults.w(),
                                defaults.kind(),
                                BucketProperties.Conflict.LAST_WRITE_WINS));
        cluster.sendAndAwait(
                listener -> cluster.node(0).propose(set, TIMEOUT_NANOS, listener::accept));
        cluster.dropWritesTo(0, 1, 2);
        cluster.advanceMillis(1_000);
        cluster.put(0, NamedValues.create("loser", 0), null, 1);
        cluster.put(1, cluster.expiringValue(1, "winner", TTL_MILLIS), null, 1);
        cluster.dropWritesTo();
        assertThat(cluster.get(NON_REPLICA)).containsExactly("winner");
        cluster.advanceMillis(TTL_MILLIS + 1_000);
        assertThat(cluster.get(NON_REPLICA)).isEmpty();
        cluster.advanceMillis(TIME_UNTIL_FREED_MILLIS - TTL_MILLIS);
        assertThat(cluster.get(NON_REPLICA)).isEmpty();
        assertThat(cluster.listedKeyCount(NON_REPLICA)).isZero();
    }

    /**
     * The replicas have equal contexts, but only one has dropped the expired sibling. This can
     * happen when a replica learns a dot from a client's context.
     */
    private static void equalContextsConverge(FourNodeCluster cluster) {
        Sibling expired =
                new Sibling(
                        new Dot(new Actor(7, 1), 1), 0, cluster.expiringValue(0, "expired", -1));
        Sibling live = new Sibling(new Dot(new Actor(8, 1), 1), 0, NamedValues.create("live", 0));
        Siblings both =
                Siblings.NONE.write(CausalContext.EMPTY, expired).write(CausalContext.EMPTY, live);
        Siblings withoutExpired = Siblings.of(both.context(), List.of(live));
        for (int node = 0; node < NON_REPLICA; node++) {
            Message store =
                    new WriteRequest.Replicate(
                            0,
                            cluster.node(0).topology().epoch(),
                            KEY,
                            new ReplicatedRecord(node == 0 ? withoutExpired : both, 3),
                            null,
                            1_000);
            cluster.node(node)
                    .peerListener()
                    .onMessage(cluster.machines.get(NON_REPLICA).id(), store);
        }
        cluster.advanceMillis(100);
        assertThat(cluster.get(NON_REPLICA)).containsExactly("live");
        cluster.repair();
        assertThat(
                        List.of(
                                cluster.storedSiblings(0),
                                cluster.storedSiblings(1),
                                cluster.storedSiblings(2)))
                .containsOnly(withoutExpired);
    }

    /** A replica without cluster time gets the tombstone by repair. */
    private static void expiredKeyIsRepairedOnce(FourNodeCluster cluster) {
        cluster.put(0, cluster.expiringValue(0, "a", TTL_MILLIS), null, 3);
        restartWithoutClusterTime(cluster, 2);
        cluster.advanceMillis(TIME_UNTIL_FREED_MILLIS);
        assertThat(cluster.storedSiblings(2)).isNotEqualTo(cluster.storedSiblings(0));
        cluster.repair();
        cluster.repair();
        assertThat(cluster.eventCount(Event.KEY_REPAIRED)).isEqualTo(1);
        assertThat(cluster.storedSiblings(2)).isEqualTo(cluster.storedSiblings(0));
        assertThat(cluster.rowCount(ShardTable.EXPIRIES)).isZero();
    }

    private static void restartWithoutClusterTime(FourNodeCluster cluster, int node) {
        NodeId id = cluster.machines.get(node).id();
        cluster.interceptor.dropFilter =
                (to, message) -> to.equals(id) && message instanceof LeaseGrant;
        cluster.restart(node);
    }

    private static void withoutClusterTime(FourNodeCluster cluster) {
        Content value = cluster.expiringValue(0, "a", YEAR_MILLIS / 2);
        cluster.put(0, value, null, 3);
        cluster.putStrong(0, value);
        cluster.machines.get(0).setClockSkewMillis(YEAR_MILLIS);
        restartWithoutClusterTime(cluster, 0);
        // Node 0 is the key's first primary, so the other nodes have to propose instead.
        for (int node = 0; node <= NON_REPLICA; node++) {
            cluster.putStrong(node, value);
            assertThat(cluster.executeStrong(node, StrongRequest.Read.READ))
                    .isInstanceOf(StrongOutcome.Found.class);
        }
        cluster.interceptor.dropFilter = (_, message) -> message instanceof LeaseGrant;
        cluster.restart(1);
        cluster.restart(2);
        assertThat(cluster.executeStrong(0, StrongRequest.Read.READ))
                .isEqualTo(Failure.NotReady.NO_CLUSTER_TIME);
        assertThat(
                        cluster.executeStrong(
                                1, new StrongRequest.Change(Condition.Absent.ABSENT, value)))
                .isEqualTo(Failure.NotReady.NO_CLUSTER_TIME);
        assertThat(cluster.storedSiblings(0).isAbsent()).isFalse();
        cluster.dropWritesTo();
        cluster.advanceMillis(2_000);
        assertThat(cluster.get(0)).containsExactly("a");
        assertThat(cluster.executeStrong(0, StrongRequest.Read.READ))
                .isInstanceOf(StrongOutcome.Found.class);
    }

    private static void renewedValueIsNotFreed(FourNodeCluster cluster) {
        cluster.interceptor.scanDelayMillis = 4_000;
        CausalContext context =
                cluster.put(
                        0,
                        cluster.expiringValue(0, "old", -ExpiryLoop.DELETION_DELAY_MILLIS),
                        null,
                        3);
        cluster.advanceMillis(2_000);
        assertThat(cluster.storedSiblings(0).isAbsent()).isFalse();
        cluster.put(0, cluster.expiringValue(0, "new", YEAR_MILLIS), context, 3);
        cluster.advanceMillis(5_000);
        assertThat(cluster.get(NON_REPLICA)).containsExactly("new");
        assertThat(cluster.rowCount(ShardTable.EXPIRIES)).isEqualTo(3);
    }

    private static void strongStaysExpired(FourNodeCluster cluster) {
        cluster.putStrong(0, cluster.expiringValue(0, "a", 1_000));
        cluster.interceptor.dropFilter = (_, message) -> message instanceof LeaseGrant;
        cluster.advanceMillis(100);
        long laggingMillis = cluster.node(1).clusterMillis() - 2_000;
        cluster.node(1).clock().onTimeGranted(laggingMillis, laggingMillis);
        cluster.advanceMillis(1_000);
        assertThat(cluster.executeStrong(1, StrongRequest.Read.READ))
                .isInstanceOf(StrongOutcome.Found.class);
        assertThat(cluster.executeStrong(NON_REPLICA, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
        assertThat(cluster.executeStrong(1, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
    }

    private static void keyWithIntent(FourNodeCluster cluster) {
        Version version = cluster.putStrong(0, cluster.expiringValue(0, "a", 1_000));
        Consumer<StrongRequest.Action> assertKeyIsPresent =
                action -> {
                    Object outcome =
                            cluster.sendAndAwait(listener ->
                                    cluster.node(NON_REPLICA)
                                            .executeTransactionStep(
                                                    new StrongRequest(
                                                            KEY, action, null, TIMEOUT_NANOS),
                                                    listener::accept));
                    assertThat(
                                    outcome instanceof StrongOutcome.RawRegister unresolved
                                            ? unresolved.state().isPresent()
                                            : outcome instanceof StrongOutcome.Changed)
                            .isTrue();
                };
        assertKeyIsPresent.accept(
                new StrongRequest.PlaceIntent(
                        new Intent("t", new Version(9, 9), null),
                        new Condition.Unchanged(version)));
        cluster.advanceMillis(2_000);
        assertKeyIsPresent.accept(StrongRequest.Inspect.INSPECT);
        // The intent has no transaction record, so a read treats it as aborted.
        assertThat(cluster.executeStrong(NON_REPLICA, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
    }

    private static void cachedRegisterState(FourNodeCluster cluster) {
        Version version = cluster.putStrong(0, cluster.expiringValue(0, "a", 1_000));
        cluster.advanceMillis(1_500);
        assertThat(
                        cluster.executeStrong(
                                0,
                                new StrongRequest.Change(
                                        new Condition.Unchanged(version),
                                        NamedValues.create("b", 0))))
                .isEqualTo(new StrongOutcome.ConditionFailed(null));
        Object outcome =
                cluster.sendAndAwait(listener ->
                        cluster.node(0)
                                .executeTransactionStep(
                                        new StrongRequest(
                                                KEY,
                                                StrongRequest.Inspect.INSPECT,
                                                null,
                                                TIMEOUT_NANOS),
                                        listener::accept));
        assertThat(((StrongOutcome.RawRegister) outcome).state().version())
                .isNotNull()
                .isNotEqualTo(version);
    }

    private static void retriesAreIdempotent(FourNodeCluster cluster) {
        Function<String, Object> write =
                ttl ->
                        cluster.executeStrong(
                                NON_REPLICA,
                                new StrongRequest.Change(
                                        Condition.Always.ALWAYS,
                                        cluster.expiringValue(NON_REPLICA, "a", 60_000),
                                        "id",
                                        ttl));
        Function<String, Object> transact =
                ttl -> {
                    TransactionRequest.Part part =
                            new TransactionRequest.Part(
                                    KEY,
                                    Condition.Always.ALWAYS,
                                    cluster.expiringValue(0, "b", 60_000),
                                    ttl);
                    return cluster.sendAndAwait(listener ->
                            cluster.node(0)
                                    .strongKeys()
                                    .transact(
                                            new TransactionRequest(
                                                    "t", List.of(part), null, TIMEOUT_NANOS),
                                            listener::accept));
                };
        for (Function<String, Object> send : List.of(write, transact)) {
            Object first = send.apply("1m");
            cluster.advanceMillis(500);
            assertThat(first)
                    .isInstanceOfAny(
                            StrongOutcome.Changed.class, TransactionOutcome.Committed.class)
                    .isEqualTo(send.apply("1m"));
            assertThat(send.apply("60s")).isEqualTo(StrongOutcome.IdInUse.ID_IN_USE);
        }
    }

    private static void restoredValuesAreFreedAgain(FourNodeCluster cluster) {
        Content value = cluster.expiringValue(0, "a", TTL_MILLIS);
        cluster.put(0, value, null, 3);
        cluster.putStrong(0, value);
        cluster.advanceMillis(100);
        Machine machine = cluster.machines.get(1);
        List<SimulatedDisk> copies = machine.disks().copyAll();
        byte[] runHistory = machine.runHistoryDisk().read();
        cluster.advanceMillis(TIME_UNTIL_FREED_MILLIS);
        machine.crash();
        machine.restore(copies, runHistory);
        machine.changeFileIdentity();
        assertThat(cluster.rowCount(ShardTable.EXPIRIES)).isEqualTo(2);
        machine.start();
        cluster.advanceMillis(20_000);
        assertThat(cluster.get(1)).isEmpty();
        assertThat(cluster.executeStrong(1, StrongRequest.Read.READ))
                .isEqualTo(StrongOutcome.Absent.ABSENT);
        assertThat(cluster.rowCount(ShardTable.EXPIRIES)).isZero();
    }

    private static void withoutExpiry(FourNodeCluster cluster) {
        cluster.put(0, NamedValues.create("a", 0), null, 3);
        cluster.putStrong(0, NamedValues.create("a", 0));
        cluster.advanceMillis(3_000);
        assertThat(cluster.rowCount(ShardTable.EXPIRIES)).isZero();
        assertThat(cluster.interceptor.expiryScans).isZero();
    }

    private static void writeKeys(
            FourNodeCluster cluster, int first, int count, Content value, boolean isStrong) {
        List<Object> outcomes = new ArrayList<>();
        for (int i = first; i < first + count; i++) {
            Key key = Key.of(KEY.bucket(), Integer.toString(i).getBytes(UTF_8));
            if (isStrong) {
                cluster.node(i % 4)
                        .strongKeys()
                        .execute(
                                new StrongRequest(
                                        key,
                                        new StrongRequest.Change(Condition.Always.ALWAYS, value),
                                        null,
                                        TIMEOUT_NANOS),
                                outcomes::add);
            } else {
                cluster.node(i % 4)
                        .ordinaryKeys()
                        .put(
                                new PutRequest(
                                        key,
                                        value,
                                        null,
                                        3,
                                        ReplicaCount.Symbolic.ALL,
                                        null,
                                        TIMEOUT_NANOS),
                                outcomes::add);
            }
        }
        cluster.advanceMillis(100);
        assertThat(outcomes).hasSize(count).noneMatch(Failure.class::isInstance);
    }

    @Tag("ci")
    @Test
    void manyValuesThatExpireTogetherAreFreedWithinTheBudget() {
        int keys = Integer.getInteger("expiring.keys", 4_000);
        Scenario.RepairConfig defaults = Scenario.RepairConfig.WITHOUT_HINTS;
        // Each second, a shard may free two pages of rows.
        FourNodeCluster cluster =
                new FourNodeCluster(
                        ExpiryFault.NONE,
                        new Scenario.RepairConfig(
                                defaults.hints(),
                                defaults.maxHintBytes(),
                                defaults.repair(),
                                16 << 10));
        Content value = cluster.expiringValue(0, "a", keys * 2L);
        for (int first = 0; first < keys; first += 50) {
            writeKeys(cluster, first, 50, value, false);
        }
        cluster.advanceMillis(
                value.expiresAtMillis()
                        + ExpiryLoop.DELETION_DELAY_MILLIS
                        + 2_000
                        - cluster.node(0).clusterMillis());
        assertThat(cluster.eventCount(Event.RECORD_EXPIRED)).isBetween(1, 6 * 8 * 128);
        cluster.advanceMillis(3_000);
        assertThat(cluster.node(0).overdueExpiryMillis() + cluster.node(1).overdueExpiryMillis())
                .isPositive();
        cluster.advanceMillis(keys * 5L);
        assertThat(cluster.eventCount(Event.RECORD_EXPIRED)).isEqualTo(3 * keys);
        assertThat(cluster.rowCount(ShardTable.EXPIRIES) + cluster.node(0).overdueExpiryMillis())
                .isZero();
    }

    @Tag("ci")
    @Test
    void storageStaysBoundedUnderSteadyLoadAndEmptiesAfterwards() {
        FourNodeCluster cluster =
                new FourNodeCluster(
                        ExpiryFault.NONE,
                        new Scenario.RepairConfig(
                                HintSettings.DEFAULT,
                                1 << 20,
                                new RepairSettings(true, 5_000, 2_000),
                                0));
        int baselineRows = totalRows(cluster);
        int[] peaks = new int[3];
        for (int second = 0; second < 150; second++) {
            writeKeys(cluster, 4 * second, 3, cluster.expiringValue(0, "a", 1_000), false);
            writeKeys(cluster, 4 * second + 3, 1, cluster.expiringValue(0, "a", 1_000), true);
            cluster.advanceMillis(800);
            peaks[second / 50] = Math.max(peaks[second / 50], totalRows(cluster) - baselineRows);
        }
        assertThat(peaks[2]).isPositive().isLessThan(peaks[1] * 5 / 4);
        cluster.advanceMillis(45_000);
        assertThat(totalRows(cluster)).isEqualTo(baselineRows);
    }

    private static int totalRows(FourNodeCluster cluster) {
        return Stream.of(
                        ShardTable.RECORDS,
                        ShardTable.LISTING,
                        ShardTable.TOMBSTONES,
                        ShardTable.REGISTERS,
                        ShardTable.REGISTER_LISTING,
                        ShardTable.EXPIRIES)
                .mapToInt(cluster::rowCount)
                .sum();
    }

    @Test
    void aRangeReadHidesExpiredValues() {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        Key key = FourNodeCluster.KEY;
        KeyRange range =
                new KeyRange(
                        key.bucket(),
                        cluster.simulation.partitioner().of(key),
                        new byte[0],
                        null,
                        null,
                        false);
        RangeRequest read = new RangeRequest(range, 9, 99, null, FourNodeCluster.TIMEOUT_NANOS);
        for (long ttlMillis : List.of(-5_000L, 60_000L)) {
            cluster.put(0, cluster.expiringValue(0, "v", ttlMillis), null, 3);
            Object ordinary =
                    cluster.sendAndAwait(listener ->
                            cluster.node(0).ordinaryKeys().range(read, listener::accept));
            cluster.putStrong(0, cluster.expiringValue(0, "v", ttlMillis));
            Object strong =
                    cluster.sendAndAwait(listener ->
                            cluster.node(0).strongKeys().rangeStrong(read, listener::accept));

            assertThat(List.of(ordinary, strong))
                    .map(page -> ((RangeOutcome.Page) page).entries().size())
                    .containsOnly(ttlMillis < 0 ? 0 : 1);
        }
    }

    @Test
    void concurrentTtlRenewalsAreReadAsOneValueWithTheLatestExpiry() {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        CausalContext context = cluster.put(0, cluster.expiringValue(0, "v", 5_000), null, 3);
        Content longest = cluster.expiringValue(0, "v", 60_000);
        cluster.put(0, cluster.expiringValue(0, "v", 2_000), context, 3);
        cluster.put(1, longest, context, 3);
        cluster.put(2, longest, context, 3);
        assertThat(cluster.get(3)).containsExactly("v");
        cluster.advanceMillis(3_000);
        assertThat(cluster.get(3)).containsExactly("v");
        cluster.put(1, cluster.expiringValue(1, "other", 9_000), context, 3);
        assertThat(cluster.get(3)).containsExactlyInAnyOrder("v", "other");
    }
}
