package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Stage;
import coterie.replication.agreed.AgreedState;
import coterie.replication.message.RepairReply;
import coterie.replication.message.RepairRequest;
import coterie.replication.message.Reply;
import coterie.replication.message.Request;
import coterie.replication.repair.Exchange.Ending;
import coterie.replication.shard.Delivery;
import coterie.replication.shard.Event;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.PartitionId;
import coterie.storage.Expected;
import coterie.storage.Held;
import coterie.storage.Owed;
import coterie.storage.OwedChange;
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
            Stage.written(1, new Content("text/plain", new byte[1 << 10]));

    private static PartitionId partition(Stage stage) {
        return stage.ring().partitioner().of(Stage.key(0));
    }

    private static List<Key> keys(Stage stage) {
        return stage.keysOf(partition(stage), KEYS);
    }

    /** n2 holds all keys of a partition, and n1 lacks those at some places of their order. */
    private static Stage staged(long budgetBytes, IntPredicate isLacking) {
        Stage stage = new Stage(2, 8, budgetBytes);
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
    private static Stage exchanged(long budgetBytes, IntPredicate isLacking) {
        return exchanged(staged(budgetBytes, isLacking), isLacking);
    }

    /** As {@link #staged}, and n1 knows that it has started empty. */
    private static Stage owing(long budgetBytes, IntPredicate isLacking) {
        Stage stage = staged(budgetBytes, isLacking);
        Owed owed = new Owed(partition(stage), Stage.TWO, Owed.Reason.EMPTY_START);
        stage.one().engine().change(new OwedChange.AcknowledgeStart(List.of(owed)), () -> {});
        stage.pass(100);
        return stage;
    }

    private static List<Exchange.Result> begun(Stage stage) {
        List<Exchange.Result> results = new ArrayList<>();
        CommonRecords common = stage.common(partition(stage));
        new Exchange(stage.one().repair(), common, Exchange.Admission.AT_ONCE, results::add)
                .start();
        return results;
    }

    private static Stage exchanged(Stage stage, IntPredicate isLacking) {
        List<Exchange.Result> results = begun(stage);
        stage.pass(AGES_MILLIS);

        assertThat(results).extracting(Exchange.Result::ending).containsExactly(Ending.VERIFIED);
        assertThat(results.getFirst().repaired())
                .isEqualTo(IntStream.range(0, KEYS).filter(isLacking).count());
        return stage;
    }

    @Test
    void aReplicaThatStartedEmptyCopiesPagesAndCountsWhatWasNew() {
        IntPredicate most = place -> place % 10 > 0;

        Stage stage = exchanged(owing(PLENTY, most), most);

        assertThat(stage.said(Stage.ONE, RepairRequest.FetchRecords.class)).hasSize(3);
        assertThat(stage.said(Stage.ONE, RepairRequest.LeafVersions.class)).isEmpty();
        assertThat(stage.said(Stage.ONE, Request.Read.class)).isEmpty();
        assertThat(stage.count(Event.KEY_REPAIRED)).isEqualTo(KEYS / 10 * 9);
    }

    /** As with its second peer, or where its directory was put back from a recent copy. */
    @Test
    void oneThatLacksLittleCopiesNothing() {
        IntPredicate few = place -> place % 10 == 0;

        Stage stage = exchanged(owing(PLENTY, few), few);

        assertThat(stage.said(Stage.ONE, RepairRequest.FetchRecords.class)).isEmpty();
    }

    /** A node of version 0.1.0 gives pages only while the ring changes. */
    @Test
    void aPeerThatGivesNoPagesIsAskedOnceAndThenForLists() {
        Stage stage = owing(PLENTY, _ -> true);
        stage.distort(message ->
                message instanceof RepairReply.Records page
                        ? new Reply.Refused(page.id(), page.epoch(), Reply.Reason.MISDIRECTED)
                        : message);

        exchanged(stage, _ -> true);

        assertThat(stage.said(Stage.ONE, RepairRequest.FetchRecords.class)).hasSize(1);
    }

    /** Even one record takes longer to pay than the asker waits. */
    @Test
    void pagesOnATinyBudgetComeInTime() {
        Stage stage = exchanged(owing(48, _ -> true), _ -> true);

        assertThat(stage.said(Stage.ONE, RepairRequest.LeafVersions.class)).isEmpty();
        assertThat(stage.said(Stage.TWO, RepairReply.Records.class))
                .allSatisfy(page -> assertThat(page.records()).hasSizeLessThanOrEqualTo(1));
    }

    @Test
    void aChangeOfTheRingEndsTheCopyingAndItsExchange() {
        Stage stage = owing(PLENTY, _ -> true);
        List<Exchange.Result> results = begun(stage);
        passUntil(stage, () -> !stage.said(Stage.ONE, RepairRequest.FetchRecords.class).isEmpty());

        changeRing(stage);

        assertThat(results).extracting(Exchange.Result::ending).containsExactly(Ending.REFUSED);
    }

    @Test
    void afterAChangeOfTheRingBetweenTwoPagesNoOtherIsAskedFor() {
        Stage stage = owing(48, _ -> true);
        List<Exchange.Result> results = begun(stage);
        passUntil(stage, () -> stage.count(Event.KEY_REPAIRED) > 0);

        changeRing(stage);
        stage.pass(AGES_MILLIS);

        assertThat(stage.said(Stage.ONE, RepairRequest.FetchRecords.class)).hasSize(1);
        assertThat(results).extracting(Exchange.Result::ending).containsExactly(Ending.REFUSED);
    }

    @Test
    void aPageThatIsBrokenOffCountsWhatItHasBrought() {
        Stage stage = owing(PLENTY, _ -> true);
        List<Exchange.Result> results = begun(stage);
        Key ofThirdLot = keys(stage).get(2 * Delivery.WINDOW);
        List<Held> found = new ArrayList<>();
        passUntil(
                stage,
                () -> {
                    stage.one().engine().read(ofThirdLot, found::add);
                    return found.stream().anyMatch(Held.Found.class::isInstance);
                });

        changeRing(stage);

        RepairReply.Records page = stage.said(Stage.TWO, RepairReply.Records.class).getFirst();
        assertThat(results.getFirst().repaired())
                .isBetween(2 * Delivery.WINDOW, page.records().size() - 1);
    }

    @Test
    void aPageOutOfOrderIsNotTaken() {
        Stage stage = owing(PLENTY, _ -> true);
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
        Stage stage = staged(48, _ -> true);
        List<Expected> versions =
                keys(stage).stream()
                        .limit(RepairRequest.MAX_VERSIONS)
                        .map(key -> new Expected(key, VersionDigest.NONE))
                        .toList();

        stage.two()
                .shard()
                .serve(
                        Stage.ONE,
                        new RepairRequest.FindMissing(7, Stage.EPOCH, partition(stage), versions));

        stage.pass(9_000);
        assertThat(stage.said(Stage.TWO, RepairReply.Missing.class)).isEmpty();
        stage.pass(2_000);
        assertThat(stage.said(Stage.TWO, RepairReply.Missing.class)).hasSize(1);
    }

    private static void passUntil(Stage stage, BooleanSupplier hasCome) {
        for (int millis = 0; !hasCome.getAsBoolean(); millis++) {
            assertThat(millis).isLessThan(60_000);
            stage.pass(1);
        }
    }

    private static void changeRing(Stage stage) {
        Membership next =
                stage.one().context().rings().agreed().membership().goingOnAt(Stage.EPOCH);
        stage.one().shard().adopt(new AgreedState(next, new TreeMap<>(), new TreeMap<>()));
    }

    /** Most keys have a leaf to themselves, and each run is looked at twice. */
    @Test
    void anEmptyReplicaAsksForFewLists() {
        Stage stage = exchanged(PLENTY, _ -> true);

        assertThat(stage.said(Stage.ONE, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(KEYS / 10);
    }

    /** As where clients have written some keys since the disk was lost. */
    @Test
    void aReplicaWithEveryOtherKeyAsksForFewLists() {
        Stage stage = exchanged(PLENTY, place -> place % 2 == 0);

        assertThat(stage.said(Stage.ONE, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(KEYS / 2 / 3);
    }

    @Test
    void aPeerListsNoMoreAtATimeThanItsBudgetSoonPays() {
        Stage stage = exchanged(512 << 10, _ -> true);

        assertThat(stage.said(Stage.TWO, RepairReply.Versions.class))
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
        Stage stage = staged(1 << 8, _ -> true);
        PartitionId partition = partition(stage);
        List<LeafComparison.Result> lots = new ArrayList<>();

        new LeafComparison(
                        stage.one().repair(),
                        stage.common(partition),
                        new LeafComparison.Stretch(0, TreeShape.MAX_LEAVES - 1, null, null),
                        lots::add)
                .start();
        stage.pass(AGES_MILLIS);

        // A page has one record, and takes four seconds.
        List<Key> found = keys(stage).subList(0, 8);
        assertThat(lots).containsExactly(new LeafComparison.Compared(found, found.getLast()));
    }
}
