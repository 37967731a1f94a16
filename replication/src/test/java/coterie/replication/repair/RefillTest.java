package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.repair.RepairSession.Ending;
import coterie.replication.shard.DeliveryOperation;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.PartitionId;
import coterie.storage.ExpectedVersion;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.RecordLookup;
import coterie.storage.merkle.LeafRun;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What an exchange asks of its peer where much differs, and that it ends on a small budget. */
class RefillTest {

    private static final int KEYS = 1_000;
    private static final long PLENTY = 1L << 40;
    private static final long AGES_MILLIS = 36_000_000;
    private static final Siblings KIBIBYTE =
            ShardFixture.written(1, new Content("text/plain", new byte[1 << 10]));

    private static PartitionId partition(ShardFixture stage) {
        return stage.ring().partitioner().of(ShardFixture.key(0));
    }

    private static List<Key> keys(ShardFixture stage) {
        return stage.keysOf(partition(stage), KEYS);
    }

    /** n2 holds all keys of a partition, and n1 lacks those at some places of their order. */
    private static ShardFixture staged(long budgetBytes, IntPredicate isLacking) {
        ShardFixture stage = new ShardFixture(2, 8, budgetBytes);
        List<Key> keys = keys(stage);
        for (int place = 0; place < KEYS; place++) {
            stage.store(stage.two(), keys.get(place), KIBIBYTE);
            if (!isLacking.test(place)) {
                stage.store(stage.one(), keys.get(place), KIBIBYTE);
            }
        }
        return stage;
    }

    /** The same after an exchange, which must have brought all that was lacking. */
    private static ShardFixture exchanged(long budgetBytes, IntPredicate isLacking) {
        return exchanged(staged(budgetBytes, isLacking), isLacking);
    }

    /** As {@link #staged}, and n1 knows that it has started empty. */
    private static ShardFixture owing(long budgetBytes, IntPredicate isLacking) {
        ShardFixture stage = staged(budgetBytes, isLacking);
        PendingRepair owed =
                new PendingRepair(
                        partition(stage), ShardFixture.TWO, PendingRepair.Reason.EMPTY_START);
        stage.one()
                .engine()
                .change(new PendingRepairChange.AcknowledgeStart(List.of(owed)), () -> {});
        stage.pass(100);
        return stage;
    }

    private static List<RepairSession.Result> begun(ShardFixture stage) {
        List<RepairSession.Result> results = new ArrayList<>();
        CommonRecords common = stage.common(partition(stage));
        new RepairSession(
                        stage.one().repair(), common, RepairSession.Admission.AT_ONCE, results::add)
                .start();
        return results;
    }

    private static ShardFixture exchanged(ShardFixture stage, IntPredicate isLacking) {
        List<RepairSession.Result> results = begun(stage);
        stage.pass(AGES_MILLIS);

        assertThat(results)
                .extracting(RepairSession.Result::ending)
                .containsExactly(Ending.VERIFIED);
        assertThat(results.getFirst().repaired())
                .isEqualTo(IntStream.range(0, KEYS).filter(isLacking).count());
        return stage;
    }

    @Test
    void aReplicaThatStartedEmptyCopiesPagesAndCountsWhatWasNew() {
        IntPredicate most = place -> place % 10 > 0;

        ShardFixture stage = exchanged(owing(PLENTY, most), most);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.FetchRecords.class)).hasSize(3);
        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class)).isEmpty();
        assertThat(stage.said(ShardFixture.ONE, PeerRequest.Read.class)).isEmpty();
        assertThat(stage.count(Event.KEY_REPAIRED)).isEqualTo(KEYS / 10 * 9);
    }

    /** As with its second peer, or where its directory was put back from a recent copy. */
    @Test
    void oneThatLacksLittleCopiesNothing() {
        IntPredicate few = place -> place % 10 == 0;

        ShardFixture stage = exchanged(owing(PLENTY, few), few);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.FetchRecords.class)).isEmpty();
    }

    /** A node of version 0.1.0 gives pages only while the ring changes. */
    @Test
    void aPeerThatGivesNoPagesIsAskedOnceAndThenForLists() {
        ShardFixture stage = owing(PLENTY, _ -> true);
        stage.distort(message ->
                message instanceof RepairReply.Records page
                        ? new PeerReply.Refused(
                                page.id(), page.epoch(), PeerReply.Reason.MISDIRECTED)
                        : message);

        exchanged(stage, _ -> true);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.FetchRecords.class)).hasSize(1);
    }

    /** Even one record takes longer to pay than the asker waits. */
    @Test
    void pagesOnATinyBudgetComeInTime() {
        ShardFixture stage = exchanged(owing(48, _ -> true), _ -> true);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class)).isEmpty();
        assertThat(stage.said(ShardFixture.TWO, RepairReply.Records.class))
                .allSatisfy(page -> assertThat(page.records()).hasSizeLessThanOrEqualTo(1));
    }

    @Test
    void aChangeOfTheRingEndsTheCopyingAndItsExchange() {
        ShardFixture stage = owing(PLENTY, _ -> true);
        List<RepairSession.Result> results = begun(stage);
        passUntil(
                stage,
                () -> !stage.said(ShardFixture.ONE, RepairRequest.FetchRecords.class).isEmpty());

        changeRing(stage);

        assertThat(results)
                .extracting(RepairSession.Result::ending)
                .containsExactly(Ending.REFUSED);
    }

    @Test
    void afterAChangeOfTheRingBetweenTwoPagesNoOtherIsAskedFor() {
        ShardFixture stage = owing(48, _ -> true);
        List<RepairSession.Result> results = begun(stage);
        passUntil(stage, () -> stage.count(Event.KEY_REPAIRED) > 0);

        changeRing(stage);
        stage.pass(AGES_MILLIS);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.FetchRecords.class)).hasSize(1);
        assertThat(results)
                .extracting(RepairSession.Result::ending)
                .containsExactly(Ending.REFUSED);
    }

    @Test
    void aPageThatIsBrokenOffCountsWhatItHasBrought() {
        ShardFixture stage = owing(PLENTY, _ -> true);
        List<RepairSession.Result> results = begun(stage);
        Key ofThirdLot = keys(stage).get(2 * DeliveryOperation.WINDOW);
        List<RecordLookup> found = new ArrayList<>();
        passUntil(
                stage,
                () -> {
                    stage.one().engine().read(ofThirdLot, found::add);
                    return found.stream().anyMatch(RecordLookup.Found.class::isInstance);
                });

        changeRing(stage);

        RepairReply.Records page =
                stage.said(ShardFixture.TWO, RepairReply.Records.class).getFirst();
        assertThat(results.getFirst().repaired())
                .isBetween(2 * DeliveryOperation.WINDOW, page.records().size() - 1);
    }

    @Test
    void aPageOutOfOrderIsNotTaken() {
        ShardFixture stage = owing(PLENTY, _ -> true);
        stage.distort(message ->
                message instanceof RepairReply.Records page
                        ? new RepairReply.Records(
                                page.id(), page.epoch(), page.records().reversed(), null)
                        : message);

        exchanged(stage, _ -> true);

        assertThat(stage.count(Event.EXCHANGE_MET_GARBAGE)).isEqualTo(1);
    }

    /** A handover would ask again and again, and its node never finish leaving. */
    @Test
    void aRequestForMissingVersionsOnATinyBudgetIsAnsweredInTime() {
        ShardFixture stage = staged(48, _ -> true);
        List<ExpectedVersion> versions =
                keys(stage).stream()
                        .limit(RepairRequest.MAX_VERSIONS)
                        .map(key -> new ExpectedVersion(key, VersionDigest.NONE))
                        .toList();

        stage.two()
                .shard()
                .serve(
                        ShardFixture.ONE,
                        new RepairRequest.FindMissing(
                                7, ShardFixture.EPOCH, partition(stage), versions));

        stage.pass(9_000);
        assertThat(stage.said(ShardFixture.TWO, RepairReply.Missing.class)).isEmpty();
        stage.pass(2_000);
        assertThat(stage.said(ShardFixture.TWO, RepairReply.Missing.class)).hasSize(1);
    }

    private static void passUntil(ShardFixture stage, BooleanSupplier hasCome) {
        for (int millis = 0; !hasCome.getAsBoolean(); millis++) {
            assertThat(millis).isLessThan(60_000);
            stage.pass(1);
        }
    }

    private static void changeRing(ShardFixture stage) {
        Membership next =
                stage.one().context().rings().agreed().membership().goingOnAt(ShardFixture.EPOCH);
        stage.one().shard().adopt(new ClusterMetadata(next, new TreeMap<>(), new TreeMap<>()));
    }

    /** Most keys have a leaf to themselves, and each run is looked at twice. */
    @Test
    void anEmptyReplicaAsksForFewLists() {
        ShardFixture stage = exchanged(PLENTY, _ -> true);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(KEYS / 10);
    }

    /** As where clients have written some keys since the disk was lost. */
    @Test
    void aReplicaWithEveryOtherKeyAsksForFewLists() {
        ShardFixture stage = exchanged(PLENTY, place -> place % 2 == 0);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(KEYS / 2 / 3);
    }

    @Test
    void aPeerListsNoMoreAtATimeThanItsBudgetSoonPays() {
        ShardFixture stage = exchanged(512 << 10, _ -> true);

        assertThat(stage.said(ShardFixture.TWO, RepairReply.Versions.class))
                .allSatisfy(page -> assertThat(page.versions()).hasSizeLessThanOrEqualTo(8));
    }

    /** Even one record for each run takes longer to pay than the asker waits. */
    @Test
    void manyRunsOnATinyBudgetAreAnsweredInTime() {
        exchanged(1 << 10, place -> place % 5 == 0);
    }

    /** To list them all would take longer than a comparison may. */
    @Test
    void aComparisonOnATinyBudgetHandsInWhatItHasFound() {
        ShardFixture stage = staged(1 << 8, _ -> true);
        PartitionId partition = partition(stage);
        List<LeafComparison.Result> lots = new ArrayList<>();

        new LeafComparison(
                        stage.one().repair(),
                        stage.common(partition),
                        new LeafComparison.Stretch(
                                new LeafRun(0, 0, TreeShape.MAX_BASE_LEAVES - 1), null, null),
                        lots::add)
                .start();
        stage.pass(AGES_MILLIS);

        // A page has one record, and takes four seconds.
        List<Key> found = keys(stage).subList(0, 8);
        assertThat(lots).containsExactly(new LeafComparison.Compared(found, found.getLast()));
    }
}
