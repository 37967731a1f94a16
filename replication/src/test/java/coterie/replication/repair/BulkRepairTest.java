package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.testkit.TestMetadata;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairSession.Outcome;
import coterie.replication.replica.DeliveryOperation;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.PartitionId;
import coterie.storage.PendingRepairChange;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the requests that a repair session sends when many keys differ, and that it completes on a
 * small background budget.
 */
class BulkRepairTest {

    private static final int KEYS = 1_000;
    private static final long UNLIMITED_BUDGET = 1L << 40;
    private static final long TEN_HOURS_MILLIS = 36_000_000;
    private static final Siblings ONE_KIB_VALUE =
            ShardFixture.siblingsWithCounter(1, new Content("text/plain", new byte[1 << 10]));

    private static PartitionId partition(ShardFixture fixture) {
        return fixture.ring().partitioner().of(ShardFixture.key(0));
    }

    private static List<Key> keys(ShardFixture fixture) {
        return fixture.keysOf(partition(fixture), KEYS);
    }

    /** n2 holds all keys of a partition, and n1 lacks those whose index matches the predicate. */
    private static ShardFixture withMissingKeys(long budgetBytes, IntPredicate isMissing) {
        ShardFixture fixture = new ShardFixture(2, 8, budgetBytes);
        List<Key> keys = keys(fixture);
        for (int index = 0; index < KEYS; index++) {
            fixture.store(fixture.n2(), keys.get(index), ONE_KIB_VALUE);
            if (!isMissing.test(index)) {
                fixture.store(fixture.n1(), keys.get(index), ONE_KIB_VALUE);
            }
        }
        return fixture;
    }

    /** Sets up the missing keys, runs a session, and checks that it repaired them all. */
    private static ShardFixture repairAndVerify(long budgetBytes, IntPredicate isMissing) {
        return repairAndVerify(withMissingKeys(budgetBytes, isMissing), isMissing);
    }

    /** Like {@link #withMissingKeys}, but n1 also has a pending repair from an empty start. */
    private static ShardFixture afterEmptyStart(long budgetBytes, IntPredicate isMissing) {
        ShardFixture fixture = withMissingKeys(budgetBytes, isMissing);
        PendingRepair pendingRepair =
                new PendingRepair(
                        partition(fixture),
                        ShardFixture.N2,
                        PendingRepair.Reason.POSSIBLE_DATA_LOSS);
        fixture.n1()
                .engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of(pendingRepair)),
                        () -> {});
        fixture.advanceMillis(100);
        return fixture;
    }

    private static List<RepairSession.Result> startSession(ShardFixture fixture) {
        List<RepairSession.Result> results = new ArrayList<>();
        CommonRecords common = fixture.commonRecords(partition(fixture));
        new RepairSession(
                        fixture.n1().newRepairContext(),
                        common,
                        RepairSession.Admission.UNLIMITED,
                        results::add)
                .start();
        return results;
    }

    private static ShardFixture repairAndVerify(ShardFixture fixture, IntPredicate isMissing) {
        List<RepairSession.Result> results = startSession(fixture);
        fixture.advanceMillis(TEN_HOURS_MILLIS);

        assertThat(results)
                .extracting(RepairSession.Result::outcome)
                .containsExactly(Outcome.VERIFIED);
        assertThat(results.getFirst().repairedCount())
                .isEqualTo(IntStream.range(0, KEYS).filter(isMissing).count());
        return fixture;
    }

    @Test
    void replicaThatStartedEmptyCopiesPagesAndCountsOnlyNewKeysAsRepaired() {
        IntPredicate mostKeys = index -> index % 10 > 0;

        ShardFixture fixture =
                repairAndVerify(afterEmptyStart(UNLIMITED_BUDGET, mostKeys), mostKeys);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.FetchRecords.class)).hasSize(3);
        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class)).isEmpty();
        assertThat(fixture.sentBy(ShardFixture.N1, ReplicaRead.class)).isEmpty();
        assertThat(fixture.count(Event.KEY_REPAIRED)).isEqualTo(KEYS / 10 * 9);
    }

    /** This happens in the session with a second peer, or after a restore from a recent backup. */
    @Test
    void replicaThatLacksFewKeysCopiesNoPages() {
        IntPredicate fewKeys = index -> index % 10 == 0;

        ShardFixture fixture = repairAndVerify(afterEmptyStart(UNLIMITED_BUDGET, fewKeys), fewKeys);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.FetchRecords.class)).isEmpty();
    }

    @Test
    void sessionFallsBackToKeyListingsWhenThePeerRejectsAPageFetch() {
        ShardFixture fixture = afterEmptyStart(UNLIMITED_BUDGET, _ -> true);
        fixture.rewriteMessagesFromN2(message ->
                message instanceof RepairReply.Records page
                        ? new PeerReply.Refused(
                                page.id(), page.epoch(), PeerReply.Reason.MISDIRECTED)
                        : message);

        repairAndVerify(fixture, _ -> true);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.FetchRecords.class)).hasSize(1);
    }

    /** At this budget, the delay for a single record would exceed the requester's timeout. */
    @Test
    void pagesArriveBeforeTheTimeoutOnATinyBudget() {
        ShardFixture fixture = repairAndVerify(afterEmptyStart(48, _ -> true), _ -> true);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class)).isEmpty();
        assertThat(fixture.sentBy(ShardFixture.N2, RepairReply.Records.class))
                .allSatisfy(page -> assertThat(page.records()).hasSizeLessThanOrEqualTo(1));
    }

    @Test
    void ringChangeDuringAPageFetchAbortsTheSession() {
        ShardFixture fixture = afterEmptyStart(UNLIMITED_BUDGET, _ -> true);
        List<RepairSession.Result> results = startSession(fixture);
        advanceUntil(
                fixture,
                () -> !fixture.sentBy(ShardFixture.N1, RepairRequest.FetchRecords.class).isEmpty());

        changeRing(fixture);

        assertThat(results)
                .extracting(RepairSession.Result::outcome)
                .containsExactly(Outcome.REFUSED);
    }

    @Test
    void ringChangeBetweenPagesStopsFurtherFetches() {
        ShardFixture fixture = afterEmptyStart(48, _ -> true);
        List<RepairSession.Result> results = startSession(fixture);
        advanceUntil(fixture, () -> fixture.count(Event.KEY_REPAIRED) > 0);

        changeRing(fixture);
        fixture.advanceMillis(TEN_HOURS_MILLIS);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.FetchRecords.class)).hasSize(1);
        assertThat(results)
                .extracting(RepairSession.Result::outcome)
                .containsExactly(Outcome.REFUSED);
    }

    @Test
    void interruptedPageCountsTheRecordsAlreadyStored() {
        ShardFixture fixture = afterEmptyStart(UNLIMITED_BUDGET, _ -> true);
        List<RepairSession.Result> results = startSession(fixture);
        Key keyInThirdWindow = keys(fixture).get(2 * DeliveryOperation.MAX_IN_FLIGHT);
        List<RecordLookup> found = new ArrayList<>();
        advanceUntil(
                fixture,
                () -> {
                    fixture.n1().engine().read(keyInThirdWindow, found::add);
                    return found.stream().anyMatch(RecordLookup.Found.class::isInstance);
                });

        changeRing(fixture);

        RepairReply.Records page =
                fixture.sentBy(ShardFixture.N2, RepairReply.Records.class).getFirst();
        assertThat(results.getFirst().repairedCount())
                .isBetween(2 * DeliveryOperation.MAX_IN_FLIGHT, page.records().size() - 1);
    }

    @Test
    void pageWithUnorderedKeysIsRejected() {
        ShardFixture fixture = afterEmptyStart(UNLIMITED_BUDGET, _ -> true);
        fixture.rewriteMessagesFromN2(message ->
                message instanceof RepairReply.Records page
                        ? new RepairReply.Records(
                                page.id(), page.epoch(), page.records().reversed(), null)
                        : message);

        repairAndVerify(fixture, _ -> true);

        assertThat(fixture.count(Event.REPAIR_REPLY_INVALID)).isEqualTo(1);
    }

    /** Otherwise a handover would retry forever, and its node would never finish leaving. */
    @Test
    void findMissingRepliesBeforeTheTimeoutOnATinyBudget() {
        ShardFixture fixture = withMissingKeys(48, _ -> true);
        List<ExpectedVersion> versions =
                keys(fixture).stream()
                        .limit(RepairRequest.MAX_VERSIONS)
                        .map(key -> new ExpectedVersion(key, VersionDigest.NONE))
                        .toList();

        fixture.n2()
                .shard()
                .serve(
                        ShardFixture.N1,
                        new RepairRequest.FindMissing(
                                7, ShardFixture.EPOCH, partition(fixture), versions));

        fixture.advanceMillis(9_000);
        assertThat(fixture.sentBy(ShardFixture.N2, RepairReply.Missing.class)).isEmpty();
        fixture.advanceMillis(2_000);
        assertThat(fixture.sentBy(ShardFixture.N2, RepairReply.Missing.class)).hasSize(1);
    }

    private static void advanceUntil(ShardFixture fixture, BooleanSupplier condition) {
        for (int millis = 0; !condition.getAsBoolean(); millis++) {
            assertThat(millis).isLessThan(60_000);
            fixture.advanceMillis(1);
        }
    }

    private static void changeRing(ShardFixture fixture) {
        Membership next =
                fixture.n1()
                        .context()
                        .rings()
                        .metadata()
                        .membership()
                        .skipToEpoch(ShardFixture.EPOCH);
        fixture.n1().adopt(TestMetadata.of(next));
    }

    /** Most keys are alone in their leaf, and each span of leaves is listed twice. */
    @Test
    void emptyReplicaNeedsFewKeyListings() {
        ShardFixture fixture = repairAndVerify(UNLIMITED_BUDGET, _ -> true);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(KEYS / 10);
    }

    /** This happens if clients have rewritten some keys since the disk was lost. */
    @Test
    void replicaWithHalfTheKeysNeedsFewKeyListings() {
        ShardFixture fixture = repairAndVerify(UNLIMITED_BUDGET, index -> index % 2 == 0);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(KEYS / 2 / 3);
    }

    @Test
    void peerLimitsListingPagesAccordingToItsBudget() {
        ShardFixture fixture = repairAndVerify(512 << 10, _ -> true);

        assertThat(fixture.sentBy(ShardFixture.N2, RepairReply.Versions.class))
                .allSatisfy(page -> assertThat(page.versions()).hasSizeLessThanOrEqualTo(8));
    }

    /**
     * At this budget, the delay for one record per listing would exceed the requester's timeout.
     */
    @Test
    void manyConcurrentListingsDoNotTimeOutOnATinyBudget() {
        repairAndVerify(1 << 10, index -> index % 5 == 0);
    }

    /** Listing all keys would exceed the comparison's timeout. */
    @Test
    void leafComparisonReturnsAPartialResultOnATinyBudget() {
        ShardFixture fixture = withMissingKeys(1 << 8, _ -> true);
        PartitionId partition = partition(fixture);
        List<LeafComparison.Result> results = new ArrayList<>();

        new LeafComparison(
                        fixture.n1().newRepairContext(),
                        fixture.commonRecords(partition),
                        new LeafComparison.ComparisonScope(
                                new LeafSpan(0, 0, TreeShape.MAX_BASE_LEAVES - 1), null, null),
                        results::add)
                .start();
        fixture.advanceMillis(TEN_HOURS_MILLIS);

        // A page has one record, and takes four seconds.
        List<Key> found = keys(fixture).subList(0, 8);
        assertThat(results).containsExactly(new LeafComparison.Compared(found, found.getLast()));
    }
}
