package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.repair.hint.HintDelivery;
import coterie.replication.repair.hint.HintWriter;
import coterie.replication.shard.Event;
import coterie.replication.shard.HintSettings;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.StoredRecord;
import coterie.storage.merkle.LeafRun;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The bounds of what a shard does at a time to repair itself, each at the bound. */
class RepairLimitsTest {

    private static final PartitionId PARTITION = PartitionId.of(0);
    private static final int MANY = 1_000;

    @Test
    void noMoreExchangesAreInProgressThanTheirBound() {
        ShardFixture stage = new ShardFixture(5, 32);
        assertThat(4 * 32).isGreaterThan(AntiEntropy.MAX_EXCHANGES);
        stage.distort(_ -> null);

        stage.one().shard().antiEntropy().startRound(1);
        stage.pass(1_000);
        assertThat(stage.said(ShardFixture.ONE, RepairRequest.TreeNode.class))
                .hasSize(AntiEntropy.MAX_EXCHANGES);

        stage.pass(5_000);
        assertThat(stage.said(ShardFixture.ONE, RepairRequest.TreeNode.class))
                .as("those that nobody answered have ended, and the others have begun")
                .hasSize(4 * 32);
        stage.pass(10_000);
        assertThat(stage.one().shard().antiEntropy().status().running()).isFalse();
    }

    @Test
    void fewExchangesAreLetOnToWhatCostsAndTheOthersWaitTheirTurn() {
        ShardFixture stage = new ShardFixture(2, 8);
        stage.storeAll(stage.two(), IntStream.range(0, 64).mapToObj(ShardFixture::key).toList());
        stage.distort(message -> message instanceof RepairReply.Versions ? null : message);

        stage.one().shard().antiEntropy().startRound(1);
        stage.pass(1_000);
        assertThat(partitionsListed(stage)).hasSize(AntiEntropy.MAX_COSTLY);

        stage.pass(30_000);
        assertThat(partitionsListed(stage)).hasSize(8);
    }

    @Test
    void anExchangeThatWaitsForItsTurnHasAskedForItsRootAlone() {
        ShardFixture stage = new ShardFixture(2, 8);
        stage.storeAll(stage.two(), IntStream.range(0, 64).mapToObj(ShardFixture::key).toList());
        stage.distort(message -> message instanceof RepairReply.Versions ? null : message);

        stage.one().shard().antiEntropy().startRound(1);
        stage.pass(1_000);

        List<PartitionId> letOn = partitionsListed(stage);
        assertThat(stage.said(ShardFixture.ONE, RepairRequest.TreeNode.class))
                .filteredOn(request -> !letOn.contains(request.partition()))
                .extracting(RepairRequest.TreeNode::level)
                .containsExactly(0, 0, 0, 0);
    }

    private static List<PartitionId> partitionsListed(ShardFixture stage) {
        return stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class).stream()
                .map(RepairRequest.LeafVersions::partition)
                .distinct()
                .toList();
    }

    @Test
    void noMoreLeavesAreComputedAnewForOthersThanTheirBound() {
        ShardFixture stage = new ShardFixture(2, 8);
        for (int id = 0; id <= RepairResponder.MAX_REHASHES; id++) {
            stage.one()
                    .shard()
                    .serve(
                            ShardFixture.TWO,
                            new RepairRequest.RehashLeaves(
                                    id, ShardFixture.EPOCH, PARTITION, new LeafRun(0, 0, 9)));
        }
        stage.pass(1_000);

        assertThat(stage.said(ShardFixture.ONE, PeerReply.Refused.class))
                .containsExactly(
                        new PeerReply.Refused(
                                RepairResponder.MAX_REHASHES,
                                ShardFixture.EPOCH,
                                Reason.OVERLOADED));
        assertThat(stage.said(ShardFixture.ONE, RepairReply.Rehashed.class))
                .hasSize(RepairResponder.MAX_REHASHES);

        stage.one()
                .shard()
                .serve(
                        ShardFixture.TWO,
                        new RepairRequest.RehashLeaves(
                                99, ShardFixture.EPOCH, PARTITION, new LeafRun(0, 0, 9)));
        stage.pass(1_000);
        assertThat(stage.said(ShardFixture.ONE, RepairReply.Rehashed.class))
                .as("there is room again")
                .hasSize(RepairResponder.MAX_REHASHES + 1);
    }

    @Test
    void aStepOfARebuildForWhichTheEngineHadTooMuchToDoIsAskedForAgain() {
        ShardFixture stage = new ShardFixture(2, 8);
        List<Long> rebuilt = new ArrayList<>();
        int[] asked = new int[1];
        stage.engineHears(name -> !name.equals("rehash") || asked[0]++ > 0);

        new TreeRebuild(stage.one().context())
                .whole(PARTITION, () -> rebuilt.add(stage.nowNanos()));
        stage.pass(TreeRebuild.RETRY_NANOS / 1_000_000 - 1);
        assertThat(rebuilt).isEmpty();
        assertThat(asked[0]).isEqualTo(1);

        stage.pass(1_000);
        assertThat(rebuilt).hasSize(1);
        stage.pass(10 * TreeRebuild.RETRY_NANOS / 1_000_000);
        assertThat(rebuilt).hasSize(1);
        assertThat(asked[0]).as("and no more once it was answered").isEqualTo(2);
    }

    @Test
    void anExchangeWithTreesThatAreBeingRebuiltWaitsForThem() {
        ShardFixture stage = new ShardFixture(2, 8);
        Key key = ShardFixture.key(0);
        stage.store(stage.one(), key, ShardFixture.written(1));
        stage.store(stage.two(), key, ShardFixture.written(1));
        stage.diskOfOne().loseTrees();
        stage.restartOne();
        PartitionId partition = stage.ring().partitioner().of(key);
        List<RepairSession.Result> results = new ArrayList<>();

        new RepairSession(
                        stage.one().repair(),
                        stage.common(partition),
                        RepairSession.Admission.AT_ONCE,
                        results::add)
                .start();
        stage.pass(1_000);

        assertThat(stage.count(Event.TREE_REBUILT)).isEqualTo(1);
        assertThat(results)
                .extracting(RepairSession.Result::ending)
                .containsExactly(RepairSession.Ending.VERIFIED);
    }

    @Test
    void aNoteOfMissedHintsThatIsOnItsWayServesForAllOfItsPartitionAndForNoneAfterwards() {
        ShardFixture stage = new ShardFixture(3, 8);
        List<Key> keys =
                IntStream.range(0, 200)
                        .mapToObj(ShardFixture::key)
                        .filter(key -> stage.ring().partitioner().of(key).equals(PARTITION))
                        .toList();
        assertThat(keys).hasSizeGreaterThan(10);

        missAll(stage, keys);
        assertThat(stage.count(Event.HINT_MISSED)).isEqualTo(1);
        assertThat(stage.one().engine().owed()).as("the disk failed the note, too").isEmpty();
        missAll(stage, keys);
        assertThat(stage.count(Event.HINT_MISSED)).isEqualTo(1);

        stage.pass(HintWriter.NOTE_TIMEOUT_NANOS / 1_000_000);
        missOne(stage, keys.getFirst());
        assertThat(stage.count(Event.HINT_MISSED)).isEqualTo(2);
        assertThat(stage.one().engine().owed()).hasSize(1);

        missOne(stage, keys.getFirst());
        assertThat(stage.count(Event.HINT_MISSED))
                .as("a note that is stored does not serve for what is missed later")
                .isEqualTo(3);
    }

    private static void missAll(ShardFixture stage, List<Key> keys) {
        stage.diskOfOne().failSyncs(MANY);
        keys.forEach(key -> keep(stage, key));
        stage.pass(1_000);
        stage.diskOfOne().mend();
    }

    private static void missOne(ShardFixture stage, Key key) {
        stage.diskOfOne().failSyncs(1);
        keep(stage, key);
        stage.pass(1_000);
    }

    private static void keep(ShardFixture stage, Key key) {
        StoredRecord record = new StoredRecord(ShardFixture.written(1), 3, null, true);
        stage.one().shard().coordinator().hintKeeping().keep(ShardFixture.TWO, key, record);
    }

    @Test
    void countedHintsThatNobodyTakesAreTriedLessAndLessOften() {
        ShardFixture stage = new ShardFixture(5, 8);
        Key key = keyWithoutOne(stage);
        stage.one()
                .engine()
                .update(
                        new Slot.Hint(ShardFixture.TWO, key),
                        new StoreHint(new SharedRecord(ShardFixture.written(1), 3), true),
                        _ -> {});
        stage.ring().members().forEach(member -> stage.one().shard().disconnected(member.id()));
        stage.pass(HintSettings.DEFAULT.maxAgeMillis() + 1_000);
        List<Long> triedAtSecond = new ArrayList<>();
        long beganMillis = stage.wallMillis();
        stage.engineHears(name -> {
            if (name.equals("HintScan")) {
                triedAtSecond.add((stage.wallMillis() - beganMillis) / 1_000);
            }
            return true;
        });

        new HintDelivery(stage.one().context()).start();
        stage.pass(130_000);

        assertThat(triedAtSecond).containsExactly(0L, 1L, 3L, 7L, 15L, 31L, 61L, 91L, 121L);
        assertThat(stage.one().engine().hintCounts()).hasSize(1);
        assertThat(stage.count(Event.HINT_EXPIRED)).isZero();
    }

    /** Of which n2 is to hold a copy, and n1 none. */
    private static Key keyWithoutOne(ShardFixture stage) {
        return IntStream.range(0, 1_000)
                .mapToObj(ShardFixture::key)
                .filter(key -> {
                    PartitionId partition = stage.ring().partitioner().of(key);
                    List<NodeId> primaries = stage.ring().preferenceList(partition, 3).primaries();
                    return primaries.contains(ShardFixture.TWO)
                            && !primaries.contains(ShardFixture.ONE);
                })
                .findFirst()
                .orElseThrow();
    }
}
