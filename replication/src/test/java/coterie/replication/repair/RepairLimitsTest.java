package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.shard.TreeRebuilder;
import coterie.replication.RepairResponder;
import coterie.replication.ShardFixture;
import coterie.replication.hint.HintDelivery;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the concurrency limits and retries of a shard's repair work. */
class RepairLimitsTest {

    private static final PartitionId PARTITION = PartitionId.of(0);
    private static final int MANY_FAILURES = 1_000;

    @Test
    void concurrentSessionsAreLimited() {
        ShardFixture fixture = new ShardFixture(5, 32);
        assertThat(4 * 32).isGreaterThan(AntiEntropy.MAX_SESSIONS);
        fixture.rewriteMessagesFromN2(_ -> null);

        fixture.n1().shard().antiEntropy().startRound(1);
        fixture.advanceMillis(1_000);
        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.TreeNode.class))
                .hasSize(AntiEntropy.MAX_SESSIONS);

        fixture.advanceMillis(5_000);
        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.TreeNode.class))
                .as("the first sessions have timed out, and the rest have started")
                .hasSize(4 * 32);
        fixture.advanceMillis(10_000);
        assertThat(fixture.n1().shard().antiEntropy().status().running()).isFalse();
    }

    @Test
    void sessionsBeyondTheAdmissionLimitWaitBeforeListingKeys() {
        ShardFixture fixture = new ShardFixture(2, 8);
        fixture.storeAll(fixture.n2(), IntStream.range(0, 64).mapToObj(ShardFixture::key).toList());
        fixture.rewriteMessagesFromN2(
                message -> message instanceof RepairReply.Versions ? null : message);

        fixture.n1().shard().antiEntropy().startRound(1);
        fixture.advanceMillis(1_000);
        assertThat(partitionsListed(fixture)).hasSize(AntiEntropy.MAX_ADMITTED_SESSIONS);

        fixture.advanceMillis(30_000);
        assertThat(partitionsListed(fixture)).hasSize(8);
    }

    @Test
    void sessionAwaitingAdmissionHasRequestedOnlyTheRoot() {
        ShardFixture fixture = new ShardFixture(2, 8);
        fixture.storeAll(fixture.n2(), IntStream.range(0, 64).mapToObj(ShardFixture::key).toList());
        fixture.rewriteMessagesFromN2(
                message -> message instanceof RepairReply.Versions ? null : message);

        fixture.n1().shard().antiEntropy().startRound(1);
        fixture.advanceMillis(1_000);

        List<PartitionId> admitted = partitionsListed(fixture);
        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.TreeNode.class))
                .filteredOn(request -> !admitted.contains(request.partition()))
                .extracting(RepairRequest.TreeNode::level)
                .containsExactly(0, 0, 0, 0);
    }

    private static List<PartitionId> partitionsListed(ShardFixture fixture) {
        return fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class).stream()
                .map(RepairRequest.LeafVersions::partition)
                .distinct()
                .toList();
    }

    @Test
    void rehashRequestsBeyondTheLimitAreRejected() {
        ShardFixture fixture = new ShardFixture(2, 8);
        for (int id = 0; id <= RepairResponder.MAX_CONCURRENT_REHASHES; id++) {
            fixture.n1()
                    .shard()
                    .serve(
                            ShardFixture.N2,
                            new RepairRequest.RehashLeaves(
                                    id, ShardFixture.EPOCH, PARTITION, new LeafSpan(0, 0, 9)));
        }
        fixture.advanceMillis(1_000);

        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.Refused.class))
                .containsExactly(
                        new PeerReply.Refused(
                                RepairResponder.MAX_CONCURRENT_REHASHES,
                                ShardFixture.EPOCH,
                                Reason.OVERLOADED));
        assertThat(fixture.sentBy(ShardFixture.N1, RepairReply.Rehashed.class))
                .hasSize(RepairResponder.MAX_CONCURRENT_REHASHES);

        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        new RepairRequest.RehashLeaves(
                                99, ShardFixture.EPOCH, PARTITION, new LeafSpan(0, 0, 9)));
        fixture.advanceMillis(1_000);
        assertThat(fixture.sentBy(ShardFixture.N1, RepairReply.Rehashed.class))
                .as("capacity is available again")
                .hasSize(RepairResponder.MAX_CONCURRENT_REHASHES + 1);
    }

    @Test
    void rebuildStepIsRetriedWhenTheEngineIsOverloaded() {
        ShardFixture fixture = new ShardFixture(2, 8);
        List<Long> rebuilt = new ArrayList<>();
        int[] attempts = new int[1];
        fixture.setEngineCallFilter(name -> !name.equals("rehash") || attempts[0]++ > 0);

        new TreeRebuilder(fixture.n1().context(), ShardTable.RECORDS)
                .rebuildPartition(PARTITION, () -> rebuilt.add(fixture.nowNanos()));
        fixture.advanceMillis(TreeRebuilder.RETRY_NANOS / 1_000_000 - 1);
        assertThat(rebuilt).isEmpty();
        assertThat(attempts[0]).isEqualTo(1);

        fixture.advanceMillis(1_000);
        assertThat(rebuilt).hasSize(1);
        fixture.advanceMillis(10 * TreeRebuilder.RETRY_NANOS / 1_000_000);
        assertThat(rebuilt).hasSize(1);
        assertThat(attempts[0]).as("no retries after success").isEqualTo(2);
    }

    @Test
    void sessionWaitsForLocalTreesToBeRebuilt() {
        ShardFixture fixture = new ShardFixture(2, 8);
        Key key = ShardFixture.key(0);
        fixture.store(fixture.n1(), key, ShardFixture.siblingsWithCounter(1));
        fixture.store(fixture.n2(), key, ShardFixture.siblingsWithCounter(1));
        fixture.diskOfN1().loseTrees();
        fixture.restartN1();
        PartitionId partition = fixture.ring().partitioner().of(key);
        List<RepairSession.Result> results = new ArrayList<>();

        new RepairSession(
                        fixture.n1().newRepairContext(),
                        fixture.commonRecords(partition),
                        RepairSession.Admission.UNLIMITED,
                        results::add)
                .start();
        fixture.advanceMillis(1_000);

        assertThat(fixture.count(Event.TREE_REBUILT)).isEqualTo(1);
        assertThat(results)
                .extracting(RepairSession.Result::outcome)
                .containsExactly(RepairSession.Outcome.VERIFIED);
    }

    @Test
    void failedHintsOfAPartitionShareAPendingRepairOnlyWhileItIsBeingWritten() {
        ShardFixture fixture = new ShardFixture(3, 8);
        List<Key> keys =
                IntStream.range(0, 200)
                        .mapToObj(ShardFixture::key)
                        .filter(key -> fixture.ring().partitioner().of(key).equals(PARTITION))
                        .toList();
        assertThat(keys).hasSizeGreaterThan(10);

        storeHintsWithFailingDisk(fixture, keys);
        assertThat(fixture.count(Event.HINT_NOT_STORED)).isEqualTo(1);
        assertThat(fixture.n1().engine().pendingRepairs())
                .as("the pending repair was not stored either")
                .isEmpty();
        storeHintsWithFailingDisk(fixture, keys);
        assertThat(fixture.count(Event.HINT_NOT_STORED)).isEqualTo(1);

        fixture.n1().context().trust().review(() -> {});
        fixture.advanceMillis(1_000);
        assertThat(fixture.n1().context().trust().missedWrites()).as("after a retry").hasSize(1);

        storeHintWithOneFailedSync(fixture, keys.getFirst());
        assertThat(fixture.count(Event.HINT_NOT_STORED))
                .as("a stored pending repair does not cover later failures")
                .isEqualTo(2);
    }

    private static void storeHintsWithFailingDisk(ShardFixture fixture, List<Key> keys) {
        fixture.diskOfN1().failSyncs(MANY_FAILURES);
        keys.forEach(key -> storeHint(fixture, key));
        fixture.advanceMillis(1_000);
        fixture.diskOfN1().clearFaults();
    }

    private static void storeHintWithOneFailedSync(ShardFixture fixture, Key key) {
        fixture.diskOfN1().failSyncs(1);
        storeHint(fixture, key);
        fixture.advanceMillis(1_000);
    }

    private static void storeHint(ShardFixture fixture, Key key) {
        StoredRecord record = new StoredRecord(ShardFixture.siblingsWithCounter(1), 3, null, true);
        fixture.n1().shard().coordinator().hintWriter().store(ShardFixture.N2, key, record);
    }

    @Test
    void undeliverableHintsThatCountedTowardsWAreRetriedWithBackoff() {
        ShardFixture fixture = new ShardFixture(5, 8);
        Key key = keyOwnedByN2ButNotN1(fixture);
        fixture.n1()
                .engine()
                .update(
                        new Slot.Hint(ShardFixture.N2, key),
                        new StoreHint(
                                new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3), true),
                        _ -> {});
        fixture.ring()
                .members()
                .forEach(member -> fixture.n1().shard().context().onDisconnected(member.id()));
        fixture.advanceMillis(HintSettings.DEFAULT.maxAgeMillis() + 1_000);
        List<Long> triedAtSecond = new ArrayList<>();
        long startMillis = fixture.wallMillis();
        fixture.setEngineCallFilter(name -> {
            if (name.equals("HintScan")) {
                triedAtSecond.add((fixture.wallMillis() - startMillis) / 1_000);
            }
            return true;
        });

        new HintDelivery(fixture.n1().context()).start();
        fixture.advanceMillis(130_000);

        assertThat(triedAtSecond).containsExactly(0L, 1L, 3L, 7L, 15L, 31L, 61L, 91L, 121L);
        assertThat(fixture.n1().engine().hintBacklogs()).hasSize(1);
        assertThat(fixture.count(Event.HINT_EXPIRED)).isZero();
    }

    private static Key keyOwnedByN2ButNotN1(ShardFixture fixture) {
        return IntStream.range(0, 1_000)
                .mapToObj(ShardFixture::key)
                .filter(key -> {
                    PartitionId partition = fixture.ring().partitioner().of(key);
                    List<NodeId> primaries =
                            fixture.ring().preferenceList(partition, 3).primaries();
                    return primaries.contains(ShardFixture.N2)
                            && !primaries.contains(ShardFixture.N1);
                })
                .findFirst()
                .orElseThrow();
    }
}
