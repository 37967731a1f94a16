package coterie.replication.hint;

import static coterie.replication.ShardFixture.N1;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.status.Lag;
import coterie.cluster.testkit.TestRings;
import coterie.replication.LoneShard;
import coterie.replication.repair.OrdinaryLag;
import coterie.replication.replica.WriteRequest;
import coterie.replication.replica.WriteRequest.DeliverHint;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.HintBacklog;
import coterie.storage.row.Hint;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a hint stays until a replica has stored it, or a pending repair has replaced it. */
class HintRemovalTest {

    private final LoneShard n1 = new LoneShard(4);
    private final Key key = n1.keyAt(3);
    private final NodeId first = n1.replicas(key).get(0);
    private final NodeId second = n1.replicas(key).get(1);
    private final NodeId target = n1.replicas(key).get(2);
    private final List<Boolean> results = new ArrayList<>();

    private void storeHint(Key hinted, int counter, int n, boolean countsTowardsQuorum) {
        n1.update(
                new Slot.Hint(target, hinted),
                new StoreHint(
                        new ReplicatedRecord(siblingsWithCounter(counter), n),
                        countsTowardsQuorum));
    }

    private void expire() {
        n1.fixture.advanceMillis(HintSettings.DEFAULT.maxAgeMillis());
    }

    private void startSession(boolean isTargetResponsive) {
        new HintSession(n1.context, target, isTargetResponsive, results::add).start();
        n1.settle();
    }

    private void acknowledge(NodeId peer) {
        n1.reply(peer, (id, epoch) -> new WriteRequest.HintDelivered(id, epoch, 0));
    }

    private long hints() {
        return n1.engine.hintBacklogs().stream().mapToLong(HintBacklog::hints).sum();
    }

    private PendingRepair repairOf(NodeId peer) {
        return new PendingRepair(n1.partitionOf(key), peer, PendingRepair.Reason.MISSED_HINT);
    }

    /** The target is no replica of a record with N = 2. */
    private void startRerouting() {
        storeHint(key, 1, 2, true);
        startSession(true);
    }

    @ParameterizedTest
    @EnumSource
    void rejectedHintStaysUntilItsTargetStoresIt(Reason reason) {
        storeHint(key, 1, 3, true);
        startSession(true);
        n1.reject(target, reason);
        assertThat(hints()).isOne();

        startSession(true);
        acknowledge(target);
        assertThat(hints()).isZero();
        assertThat(results).containsExactly(false, true);
    }

    @Test
    void acknowledgementOfAnOlderVersionRemovesNothing() {
        storeHint(key, 1, 3, true);
        startSession(true);
        storeHint(key, 2, 3, true);
        acknowledge(target);

        assertThat(hints()).isOne();
    }

    @Test
    void targetAcknowledgesOnlyADurableRecord() {
        var delivery =
                new DeliverHint(
                        1,
                        n1.context.epoch(),
                        key,
                        new ReplicatedRecord(siblingsWithCounter(1), 4),
                        1_000);
        n1.failNextCommit();

        assertThat(n1.serve(delivery)).isInstanceOf(PeerReply.Refused.class);
        assertThat(n1.serve(delivery)).isInstanceOf(WriteRequest.HintDelivered.class);
    }

    @Test
    void sessionFailsIfItCannotReadTheHints() {
        n1.fixture.setEngineCallFilter(call -> !call.equals("HintScan"));
        startSession(true);

        assertThat(results).containsExactly(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void youngHintWaitsForItsTarget(boolean countsTowardsQuorum) {
        storeHint(key, 1, 3, countsTowardsQuorum);
        startSession(false);

        assertThat(hints()).isOne();
        assertThat(n1.sent(DeliverHint.class)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void quorumHintExpiresOnlyAfterAnotherPrimaryHasStoredIt(Reason reason) {
        storeHint(key, 1, 3, true);
        expire();
        startSession(false);
        n1.reject(first, reason);
        startSession(false);
        assertThat(hints()).isOne();

        acknowledge(first);
        startSession(false);
        assertThat(hints()).isZero();
        assertThat(n1.pendingRepairs()).containsExactly(repairOf(target));
        assertThat(results).containsExactly(false, true, true);
    }

    @Test
    void quorumHintDoesNotExpireIfAnotherPrimaryHasOnlyAnOlderVersion() {
        storeHint(key, 1, 3, true);
        expire();
        startSession(false);
        storeHint(key, 2, 3, true);
        acknowledge(first);
        startSession(false);

        assertThat(hints()).isOne();
    }

    @Test
    void quorumHintDoesNotExpireWhileNoOtherPrimaryIsReachable() {
        List.of(first, second).forEach(n1.shard.context()::onDisconnected);
        storeHint(key, 1, 3, true);
        expire();
        startSession(false);
        startSession(false);

        assertThat(hints()).isOne();
        assertThat(results).containsExactly(false, false);
    }

    @Test
    void quorumHintDoesNotExpireIfThisPrimaryFailsToStoreIt() {
        List.of(first, second).forEach(n1.shard.context()::onDisconnected);
        storeHint(key, 1, 4, true);
        expire();
        n1.failNextCommit();
        startSession(false);
        startSession(false);

        assertThat(results).containsExactly(false, true);
        assertThat(n1.read(key).siblings()).isEqualTo(siblingsWithCounter(1));
    }

    @Test
    void expiredHintIsDroppedUnsentOnceItsRepairIsDurable() {
        storeHint(key, 1, 3, false);
        expire();
        n1.failNextCommit();
        startSession(true);
        assertThat(hints()).isOne();

        startSession(true);
        assertThat(hints()).isZero();
        assertThat(n1.pendingRepairs()).containsExactly(repairOf(target));
        assertThat(n1.sent(DeliverHint.class)).isEmpty();
    }

    @Test
    void hintThatCountsTowardsAQuorumWhileItExpiresStays() {
        storeHint(key, 1, 3, false);
        expire();
        new HintSession(n1.context, target, false, results::add).start();
        n1.fixture.advanceMillis(1);
        storeHint(key, 1, 3, true);

        assertThat(hints()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void reroutedHintStaysIfOneReplicaRejectsItAndTheNextStoresIt(Reason reason) {
        startRerouting();
        n1.reject(first, reason);
        acknowledge(second);

        assertThat(hints()).isOne();
        assertThat(results).containsExactly(false);
    }

    @Test
    void reroutingThatTimesOutDoesNotCount() {
        Hint hint = new Hint(new StoredRecord(siblingsWithCounter(1), 2, null, true), true, 0, 1);
        new HintRerouteOperation(
                        n1.context,
                        new HintScan.Entry(key, hint),
                        ended -> results.add(ended.canRemoveHint()))
                .start();
        acknowledge(first);
        n1.fixture.advanceMillis(HintRerouteOperation.TIMEOUT_NANOS / 1_000_000);

        assertThat(results).containsExactly(false);
    }

    @Test
    void reroutedHintNeedsOneReplicaAndADurableRepairOfTheOthers() {
        List.of(first, second).forEach(n1.shard.context()::onDisconnected);
        startRerouting();
        assertThat(hints()).isOne();
        assertThat(n1.pendingRepairs()).isEmpty();

        n1.context.onConnected(first);
        n1.failNextCommit();
        startSession(true);
        acknowledge(first);
        assertThat(hints()).isOne();

        startSession(true);
        acknowledge(first);
        assertThat(hints()).isZero();
        assertThat(n1.pendingRepairs()).containsExactly(repairOf(second));
        assertThat(results).containsExactly(false, true);
    }

    @Test
    void sessionFailsIfOneHintIsNotReroutedAndTheNextIs() {
        n1.shard.context().onDisconnected(first);
        storeHint(
                n1.keyWhere(
                        other -> !other.equals(key) && n1.replicas(other).getFirst().equals(first)),
                1,
                1,
                true);
        startRerouting();
        acknowledge(second);

        assertThat(hints()).isOne();
        assertThat(results).containsExactly(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leavingNodeReroutesOnlyWhatItCannotDeliver(boolean isTargetResponsive) {
        n1.apply(new Command.Begin(new RingChange.Leave(N1, true), null));
        n1.apply(new Command.Advance(n1.context.epoch()));
        storeHint(key, 1, 3, true);
        if (!isTargetResponsive) {
            n1.shard.context().onDisconnected(target);
        }
        new HintDelivery(n1.context).start();
        n1.settle();
        (isTargetResponsive ? List.of(target) : List.of(first, second)).forEach(this::acknowledge);

        assertThat(hints()).isZero();
    }

    @Test
    void leavingOnlyReplicaAlsoStoresTheHintItselfInCaseItStays() {
        Key own = n1.keyAt(0);
        n1.apply(new Command.Begin(new RingChange.Leave(N1, true), null));
        n1.apply(new Command.Advance(n1.context.epoch()));
        NodeId successor = n1.replicas(own).getFirst();
        storeHint(own, 1, 1, true);
        n1.shard.context().onDisconnected(successor);
        startSession(false);
        assertThat(n1.read(own).siblings()).isEqualTo(siblingsWithCounter(1));
        assertThat(hints()).isOne();

        n1.context.onConnected(successor);
        startSession(false);
        acknowledge(successor);
        assertThat(hints()).isZero();
    }

    @Test
    void deliveryRunsOneSessionAtATimeAndRetriesWhenThePeerOrTheRingChanges() {
        storeHint(key, 1, 3, true);
        HintDelivery delivery = new HintDelivery(n1.context);
        delivery.start();
        delivery.onPeerReachable(target);
        n1.settle();
        n1.reject(target, Reason.FULL);
        delivery.onPeerReachable(first);
        n1.settle();
        assertThat(n1.sent(DeliverHint.class)).hasSize(1);

        delivery.onPeerReachable(target);
        n1.settle();
        n1.reject(target, Reason.FULL);
        delivery.onRingChanged();
        n1.settle();
        assertThat(n1.sent(DeliverHint.class)).hasSize(3);
    }

    @Test
    void hintThatCannotBeStoredCountsAsLagUntilItsRepairIsDurable() {
        HintWriter writer = new HintWriter(n1.context);
        StoredRecord record = new StoredRecord(siblingsWithCounter(1), 3, null, true);
        writer.store(first, key, record);
        n1.settle();
        n1.fixture.diskOfN1().failSyncs(2);
        writer.store(target, key, record);
        n1.settle();
        List<Lag> lags = new ArrayList<>();
        new OrdinaryLag(n1.context, n1.shard.antiEntropy()).report(lags::add);
        assertThat(n1.pendingRepairs()).isEmpty();

        n1.context.trust().review(() -> {});
        n1.settle();
        new OrdinaryLag(n1.context, n1.shard.antiEntropy()).report(lags::add);
        assertThat(n1.pendingRepairs()).containsExactly(repairOf(target));
        assertThat(lags)
                .filteredOn(lag -> lag.member().equals(target.value()))
                .extracting(Lag::kind)
                .containsExactly(Lag.Kind.ORDINARY, Lag.Kind.RECORDED);
    }

    @Test
    void hintForAReplicaThatIsLosingTheKeyWaitsUnsent() {
        n1.apply(new Command.Begin(new RingChange.Leave(target, true), null));
        n1.apply(new Command.Advance(n1.context.epoch()));
        storeHint(key, 1, 3, true);
        startSession(true);

        assertThat(n1.sent(DeliverHint.class)).isEmpty();
        assertThat(results).containsExactly(false);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 1"})
    void leavingNodeWaitsForAPreviousReplicaOnlyIfOneRemains(int n, int keptHints) {
        List<RingChange> leaves =
                List.of(new RingChange.Leave(N1, true), new RingChange.Leave(first, true));
        Ring before = n1.fixture.ring();
        n1.apply(new Command.Begin(new RingChange.Several(leaves), null));
        n1.apply(new Command.Advance(n1.context.epoch()));
        Key moved =
                n1.keyWhere(candidate -> {
                    List<NodeId> previous = TestRings.primaries(before, candidate, n);
                    return previous.contains(first) && !previous.contains(N1);
                });
        List<NodeId> previous = TestRings.primaries(before, moved, n);
        previous.forEach(n1.shard.context()::onDisconnected);
        storeHint(moved, 1, n, true);
        startSession(false);
        n1.replicas(moved).stream()
                .limit(n)
                .filter(node -> !previous.contains(node))
                .forEach(this::acknowledge);

        assertThat(hints()).isEqualTo(keptHints);
    }

    @Test
    void hintForAFormerMemberIsReroutedAtOnce() {
        NodeId former = new NodeId("former-member");
        n1.update(
                new Slot.Hint(former, key),
                new StoreHint(new ReplicatedRecord(siblingsWithCounter(1), 1), true));
        n1.shard.context().onDisconnected(former);
        new HintDelivery(n1.context).start();
        n1.settle();
        acknowledge(first);

        assertThat(hints()).isZero();
    }

    @Test
    void nodeWithoutHintsRecordsARepairInstead() {
        new HintWriter(n1.contextWith(new HintSettings(false, 1), RepairSettings.DEFAULT))
                .store(target, key, new StoredRecord(siblingsWithCounter(1), 3, null, true));
        n1.settle();

        assertThat(hints()).isZero();
        assertThat(n1.pendingRepairs()).containsExactly(repairOf(target));
    }
}
