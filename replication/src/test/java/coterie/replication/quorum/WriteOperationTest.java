package coterie.replication.quorum;

import static coterie.cluster.api.Failure.ReplicaState.FAILED;
import static coterie.cluster.api.Failure.ReplicaState.OK;
import static coterie.cluster.api.Failure.ReplicaState.PENDING;
import static coterie.cluster.api.Failure.ReplicaState.TIMEOUT;
import static coterie.cluster.api.Failure.ReplicaState.UNREACHABLE;
import static coterie.replication.ShardFixture.N1;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.status.Health;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.replication.replica.WriteRequest.Replicate;
import coterie.replication.replica.WriteRequest.ReplicateDelta;
import coterie.replication.replica.WriteRequest.ReplicatePatch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.MapReplica;
import coterie.storage.map.MapEntry;
import coterie.storage.update.Change;
import coterie.storage.update.Observation;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class WriteOperationTest extends WriteScenario {

    private Failure.Outcome failureOutcome() {
        return ((Failure.QuorumNotMet) outcome()).outcome();
    }

    @Test
    void writeSucceedsAtWAndNeedsNoHintIfTheOthersFollow() {
        put(strict(2));
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
        assertThat(outcomes).isEmpty();

        acknowledge(third);
        assertThat(written().receipt().replicas()).containsExactly(self, Target.primary(third));
        acknowledge(second);

        assertNothingAwaitsLateReplies();
        assertThat(written().context()).isEqualTo(lone.read(key).siblings().context());
        assertThat(written().siblingCount()).isOne();
        assertThat(written().latestWriteMillis()).isNull();
        assertThat(shard.trust().takeFallbackUse(second)).isFalse();
        assertThat(hintTargets()).isEmpty();
        assertThat(fixture.count(Event.CANCELLATION_OMITTED)).isZero();
    }

    @Test
    void silentPrimaryGetsAHintAtTheDeadline() {
        trace = new RequestTrace();
        put(strict(2));
        acknowledge(second);
        assertThat(hintTargets()).isEmpty();

        passDeadline();

        assertThat(outcome()).isInstanceOf(WriteOutcome.Written.class);
        assertThat(hintTargets()).containsExactly(third);
        assertThat(traceSteps())
                .containsExactlyInAnyOrder(
                        "store n1 ok",
                        "store " + second + " ok",
                        "store " + third + " pending",
                        "hint " + third);
        assertNothingAwaitsLateReplies();
    }

    @Test
    void writeWithoutRepliesIsUnknownAndStillSpreadsThroughHints() {
        put(strict(2));

        passDeadline();
        acknowledge(second);

        assertThat(statesIn(outcome())).containsExactly(OK, TIMEOUT, TIMEOUT);
        assertThat(failureOutcome()).isEqualTo(Failure.Outcome.UNKNOWN);
        assertThat(fixture.count(Event.REQUEST_TIMED_OUT)).isOne();
        assertThat(hintTargets()).containsExactlyInAnyOrder(second, third);
    }

    @Test
    void rejectionsFailTheWriteAsSoonAsWIsImpossible() {
        put(strict(2));
        reject(second);
        assertThat(hintTargets()).containsExactly(second);
        assertThat(outcomes).isEmpty();

        reject(third);

        assertThat(statesIn(outcome())).containsExactly(OK, FAILED, FAILED);
        assertThat(failureOutcome()).isEqualTo(Failure.Outcome.UNKNOWN);
        assertThat(fixture.count(Event.QUORUM_IMPOSSIBLE)).isOne();
        assertThat(fixture.count(Event.HINT_STORED)).isEqualTo(2);
        assertThat(fixture.count(Event.WRITE_FELL_BACK)).isZero();
        assertNothingAwaitsLateReplies();
    }

    @Test
    void writeThatCannotReachWStoresNothing() {
        shard.onDisconnected(second);

        put(strict(3));

        assertThat(failureOutcome()).isEqualTo(Failure.Outcome.NOTHING_DONE);
        assertThat(fixture.count(Event.QUORUM_IMPOSSIBLE)).isOne();
        assertThat(lone.read(key).siblings()).isEqualTo(Siblings.NONE);
    }

    @Test
    void hintForADownPrimaryIsPartOfTheLocalCommit() {
        trace = new RequestTrace();
        shard.onDisconnected(second);

        put(strict(2));

        assertThat(hintTargets()).containsExactly(second);
        assertThat(fixture.count(Event.HINT_STORED)).as("hints in later commits").isZero();
        assertThat(traceSteps()).containsOnlyOnce("hint " + second);
    }

    @Test
    void connectedPrimaryGetsTheWriteBeforeAnotherFailsIt() {
        trace = new RequestTrace();
        start(key, SMALL, strict(3));
        shard.onDisconnected(second);
        lone.settle();

        assertThat(statesIn(outcome())).containsExactly(PENDING, UNREACHABLE, PENDING);
        assertThat(traceSteps())
                .containsSubsequence(
                        "store " + third + " pending", "store " + second + " unreachable");
    }

    @Test
    void strictWriteIsUnknownIfTheLeaseEndsBeforeItsQuorum() {
        put(strict(2));
        node.hasLease().set(false);

        acknowledge(second);

        assertThat(failureOutcome()).isEqualTo(Failure.Outcome.UNKNOWN);
        assertThat(fixture.count(Event.LEASE_MISSING)).isOne();
    }

    @Test
    void fallbackReplacesAPrimaryThatRejects() {
        put(sloppy(3));
        reject(second);
        acknowledge(third);
        acknowledge(fallback);

        assertThat(written().receipt().replicas()).contains(new Target(fallback, second));
        assertThat(fixture.count(Event.WRITE_FELL_BACK)).isOne();
        assertThat(shard.trust().takeFallbackUse(fallback)).isTrue();
        assertThat(hintTargets()).isEmpty();
    }

    @Test
    void fallbackReplacesADownPrimaryFromTheStart() {
        shard.onDisconnected(second);

        put(sloppy(3));

        assertThat(recipientsOf(Replicate.class)).containsExactly(third, fallback);
        assertThat(hintTargets()).isEmpty();
    }

    @Test
    void slowPrimaryGetsAFallbackButItsLateReplyCounts() {
        put(sloppy(3));
        acknowledge(second);
        fixture.advanceMillis(FALLBACK_MILLIS);
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third, fallback);

        acknowledge(third);

        assertThat(written().receipt().replicas()).allMatch(Target::isPrimary);
    }

    @Test
    void answeredWriteUsesHintsInsteadOfFallbacks() {
        put(sloppy(1));
        reject(second);
        fixture.advanceMillis(FALLBACK_MILLIS);

        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
        assertThat(hintTargets()).containsExactly(second);
    }

    @Test
    void coordinatorKeepsTheHintOnceAllFallbacksHaveFailed() {
        put(sloppy(2));

        List.of(second, fallback, nextFallback, lastFallback).forEach(this::reject);

        assertThat(outcomes).isEmpty();
        assertThat(hintTargets()).containsExactly(second);
    }

    @ParameterizedTest
    @CsvSource({"SLOPPY, 1, 0", "SLOPPY, 2, 1", "SLOPPY, 3, 2", "STRICT, 3, 0"})
    void onlySlowDisksThatWNeedsGetFallbacks(Quorum.Kind kind, int w, int fallbacks) {
        node.health().put(second, Health.DISK_SLOW);
        node.health().put(third, Health.DISK_SLOW);

        put(new QuorumSpec(3, new ReplicaCount.Exactly(w), kind));

        assertThat(recipientsOf(Replicate.class)).contains(second, third).hasSize(2 + fallbacks);
    }

    @Test
    void slowLocalDiskIsNotReplacedAndGetsNoHint() {
        WriteOperation operation = startWithoutStorage(sloppy(3));
        operation.onApplied(change());
        acknowledge(second);
        acknowledge(third);

        passDeadline();

        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
        assertThat(statesIn(outcome())).containsExactly(TIMEOUT, OK, OK);
        assertThat(fixture.count(Event.HINT_STORED)).isZero();
    }

    @Test
    void fallbackThatCoordinatesStoresOnlyAHint() {
        Key foreign = lone.keyAt(3);
        NodeId primary = lone.replicas(foreign).getFirst();
        self = new Target(N1, primary);

        start(foreign, SMALL, sloppy(1));

        assertThat(hintTargets()).containsExactly(primary);
        assertThat(written().receipt().replicas()).containsExactly(self);
        assertThat(lone.read(foreign).siblings()).isEqualTo(Siblings.NONE);
    }

    @Test
    void hintDoesNotCountOnceTheCoordinatorHasBecomeAPrimary() {
        Key foreign = lone.keyAt(3);
        self = new Target(N1, lone.replicas(foreign).getFirst());
        fixture.holdEngineCalls("update");
        WriteOperation operation = start(foreign, SMALL, sloppy(1));
        operation.onApplied(change());

        replaceMembers(Member.of(N1), Member.of(second), Member.of(third));
        operation.onCompleted(new UpdateOutcome.Durable(change()));

        assertThat(outcomes).isEmpty();
    }

    @Test
    void unresponsiveFallbackGetsNoHintOfItsOwn() {
        shard.onDisconnected(second);
        List.of(fallback, nextFallback, lastFallback)
                .forEach(peer -> node.health().put(peer, Health.DISK_HUNG));

        put(sloppy(3));

        assertThat(recipientsOf(Replicate.class)).containsExactly(third, fallback);
        assertThat(hintTargets()).isEmpty();
    }

    @Test
    void strictWriteDoesNotGiveUpASlowPrimaryBeforeItsDeadline() {
        put(strict(3));
        fixture.advanceMillis(FALLBACK_MILLIS);

        reject(second);

        assertThat(statesIn(outcome())).containsExactly(OK, FAILED, PENDING);
    }

    /** The test then plays the part of the storage. */
    private WriteOperation startWithoutStorage(QuorumSpec quorum) {
        fixture.holdEngineCalls("update");
        return start(key, SMALL, quorum);
    }

    private Change change() {
        return new MapReplica(1).apply(storing(SMALL));
    }

    @ParameterizedTest
    @EnumSource
    void storageRejectionEndsTheWriteWithItsCause(UpdateOutcome.Cause cause) {
        WriteOperation operation = startWithoutStorage(strict(2));

        operation.onCompleted(new UpdateOutcome.Rejected(cause));
        passDeadline();

        switch (cause) {
            case OVERLOADED, EXPIRED ->
                    assertThat(outcome()).isInstanceOf(Failure.Overloaded.class);
            case FULL -> assertThat(outcome()).isInstanceOf(Failure.StorageFull.class);
            case CLOSED -> assertThat(outcome()).isInstanceOf(Failure.NotReady.class);
            case DIVERGED -> assertThat(failureOutcome()).isEqualTo(Failure.Outcome.NOTHING_DONE);
        }
        assertThat(fixture.count(Event.REQUEST_SHED))
                .isEqualTo(cause == UpdateOutcome.Cause.EXPIRED ? 1 : 0);
    }

    @Test
    void invalidWriteIsRejectedWithoutReplication() {
        startMapUpdate(List.of(MapEntry.flag("f")), strict(1));
        lone.settle();
        outcomes.clear();

        put(strict(1));

        assertThat(outcome()).isEqualTo(new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE));
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
    }

    @Test
    void failedLocalSyncCountsAgainstW() {
        lone.failNextCommit();

        put(strict(3));

        assertThat(statesIn(outcome())).startsWith(FAILED);
        assertThat(fixture.count(Event.HINT_STORED)).isZero();
    }

    @Test
    void outdatedRecordHandsTheWriteBackWithoutAnOutcome() {
        List<Change.VersionMismatch> mismatches = new ArrayList<>();
        WriteOperation operation = startWithoutStorage(sloppy(2)).onMismatch(mismatches::add);

        operation.onApplied(Change.VersionMismatch.LOST_RECORD);
        operation.onCompleted(new UpdateOutcome.Durable(Change.VersionMismatch.LOST_RECORD));
        passDeadline();

        assertThat(mismatches).containsExactly(Change.VersionMismatch.LOST_RECORD);
        assertThat(outcomes).isEmpty();
        assertThat(recipientsOf(Replicate.class)).isEmpty();
    }

    @Test
    void writeThatTheStorageReachesAfterItsDeadlineHasNoFurtherEffect() {
        List<Change.VersionMismatch> mismatches = new ArrayList<>();
        WriteOperation operation = startWithoutStorage(strict(2)).onMismatch(mismatches::add);
        assertThat(operation.isCallerWaiting()).isTrue();

        passDeadline();
        assertThat(operation.isCallerWaiting()).isFalse();
        operation.onApplied(change());
        operation.onCompleted(new UpdateOutcome.Durable(Change.VersionMismatch.LOST_RECORD));

        assertThat(statesIn(outcome())).containsOnly(TIMEOUT);
        assertThat(mismatches).isEmpty();
        assertThat(recipientsOf(Replicate.class)).isEmpty();
        assertThat(fixture.count(Event.HINT_STORED)).isZero();
    }

    @Test
    void writeDroppedAtItsDeadlineHasTimedOutRatherThanBeenShed() {
        List<WriteOperation> operation = new ArrayList<>();
        UpdateOutcome dropped = new UpdateOutcome.Rejected(UpdateOutcome.Cause.EXPIRED);
        shard.environment()
                .schedule(
                        TIMEOUT_NANOS,
                        () -> {
                            operation.getFirst().onCompleted(dropped);
                            assertThat(outcomes).hasSize(1);
                        });
        operation.add(startWithoutStorage(strict(2)));

        passDeadline();

        assertThat(statesIn(outcome())).containsOnly(TIMEOUT);
    }

    @Test
    void deadlineRunsBeforeTheWriteStarts() {
        WriteOperation operation = prepare(key, new KeyWrite.Store(SMALL), strict(2));
        passDeadline();
        assertThat(statesIn(outcome())).containsOnly(TIMEOUT);
        List<String> calls = recordEngineCalls();

        operation.start(storing(SMALL), Siblings.NONE);

        assertThat(calls).doesNotContain("update");
    }

    private List<String> recordEngineCalls() {
        List<String> calls = new ArrayList<>();
        fixture.setEngineCallFilter(calls::add);
        return calls;
    }

    @Test
    void writeWithoutADotIsWithdrawnAfterItsStorageTimeout() {
        storageTimeoutMillis = 100;
        List<String> calls = recordEngineCalls();
        WriteOperation operation = startWithoutStorage(strict(2));
        fixture.advanceMillis(99);
        assertThat(operation.isCallerWaiting()).isTrue();

        fixture.advanceMillis(1);
        assertThat(calls).containsOnlyOnce("dropAbandonedUpdates");
        assertThat(withdrawals).as("before the storage has confirmed it").isZero();
        fixture.releaseEngineCalls();
        passDeadline();

        assertThat(withdrawals).isOne();
        assertThat(outcomes).isEmpty();
        assertThat(lone.read(key).siblings()).isEqualTo(Siblings.NONE);
    }

    @Test
    void writeWithADotOutlastsItsStorageTimeout() {
        storageTimeoutMillis = 100;
        WriteOperation operation = start(key, SMALL, strict(2));

        fixture.advanceMillis(200);

        assertThat(operation.isCallerWaiting()).isTrue();
    }

    @Test
    void newEpochRestartsAnUnansweredWriteAndDiscardsEarlierReplies() {
        put(strict(2));
        Replicate first = fixture.sentTo(second, Replicate.class).getFirst();

        beginEpoch();
        shard.onReply(second, new PeerReply.Stored(first.id(), first.epoch()));
        lone.settle();
        assertThat(outcomes).isEmpty();
        acknowledge(second);
        beginEpoch();

        assertThat(outcome()).isInstanceOf(WriteOutcome.Written.class);
        assertThat(fixture.count(Event.REPLANNED)).isOne();
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, second, third, third);
    }

    @Test
    void newEpochBeforeTheDotSendsTheWriteOnce() {
        start(key, SMALL, strict(2));

        beginEpoch();
        lone.settle();

        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
    }

    @Test
    void writeWaitsForAnExpectedQuorumUntilItIsMet() {
        put(strict(2).with(expectingAllOf(4)));
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);

        acknowledge(second);
        acknowledge(third);
        assertThat(outcomes).isEmpty();
        acknowledge(fallback);

        assertThat(outcome()).isInstanceOf(WriteOutcome.Written.class);
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third, fallback);
    }

    @Test
    void waitForAnExpectedQuorumIsLimited() {
        put(strict(1).with(expectingAllOf(4)));
        fixture.advanceMillis(FALLBACK_MILLIS - 100);
        acknowledge(second);
        assertThat(outcomes).isEmpty();

        fixture.advanceMillis(22);

        assertThat(outcome()).isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void unresponsiveNodeOfAnExpectedQuorumIsNotAwaited() {
        node.health().put(third, Health.DISK_HUNG);
        put(strict(2).with(expectingAllOf(3)));

        acknowledge(second);

        assertThat(outcome()).isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void otherRegionGetsTheWriteButNeverCounts() {
        NodeId remote = addRegion();
        long latency = shard.peers().writeLatencyNanos();
        put(LOCAL);

        acknowledge(remote);
        assertThat(outcomes).isEmpty();
        assertThat(shard.peers().writeLatencyNanos()).isEqualTo(latency);
    }

    @Test
    void onlyTheFirstAcknowledgementOfAPeerIsALatencySample() {
        long initial = shard.peers().writeLatencyNanos();
        put(sloppy(2));
        reject(second);
        assertThat(shard.peers().writeLatencyNanos()).isEqualTo(initial);

        acknowledge(third);
        long sampled = shard.peers().writeLatencyNanos();
        acknowledge(fallback);

        assertThat(shard.peers().writeLatencyNanos()).isEqualTo(sampled).isGreaterThan(initial);
    }

    @ParameterizedTest
    @CsvSource({"false, 2", "true, 1"})
    void responseCountsTheSiblingsThatAReadWouldReturn(boolean lastWriteWins, int count) {
        isLastWriteWins = lastWriteWins;
        lone.store(key, siblingsWithCounter(1));
        long millis = fixture.wallMillis();

        put(strict(1));

        assertThat(written().siblingCount()).isEqualTo(count);
        assertThat(written().latestWriteMillis()).isEqualTo(lastWriteWins ? millis : null);
        assertThat(coordinator.clock().minTimestamp(0, null)).isEqualTo(lastWriteWins ? millis : 0);
    }

    @Test
    void responseDoesNotVouchForAConcurrentSibling() {
        long later = fixture.wallMillis() + 90_000;
        Siblings concurrent = siblingsWithCounter(1, SMALL.expiringAt(later));
        lone.store(key, concurrent);

        put(SMALL.expiringAt(later - 1), strict(1));

        Siblings own = lone.read(key).siblings().without(concurrent.values()::contains);
        assertThat(written().context().covers(concurrent.context())).isFalse();
        assertThat(written().observed()).isEqualTo(Observation.of(own));
        assertThat(written().observed()).isNotEqualTo(Observation.NONE);
    }

    @Test
    void responseHasNoObservationBeforeTheClusterStoresReceipts() {
        fixture.n1()
                .adopt(ClusterMetadata.initial(fixture.ring()).upgradedTo(ClusterVersion.V0_10));

        put(SMALL.expiringAt(fixture.wallMillis() + 90_000), strict(1));

        assertThat(written().observed()).isEqualTo(Observation.NONE);
    }

    @Test
    void entriesThatADeleteHasMissedAreNoSiblings() {
        MapReplica other = new MapReplica(2);
        other.update(MapReplica.adding(MapEntry.flag("f")));
        lone.store(key, other.siblings());

        put(Tombstone.TOMBSTONE, strict(1));

        assertThat(lone.read(key).siblings().values()).hasSize(2);
        assertThat(written().siblingCount()).isZero();
    }

    @Test
    void mapUpdateRespondsWithTheWholeContextAndNoSiblings() {
        MapReplica other = new MapReplica(2);
        other.increment("", 1);
        lone.store(key, other.siblings());

        startMapUpdate(List.of(MapEntry.flag("f")), strict(1));
        lone.settle();

        assertThat(written().context()).isEqualTo(lone.read(key).siblings().context());
        assertThat(written().siblingCount()).isZero();
        assertThat(written().observed()).isEqualTo(Observation.NONE);
    }

    @ParameterizedTest
    @CsvSource({"1, 64, 0", "2, 1, 0", "2, 64, 1"})
    void resendReportsACancellationThatTheContextHasNoRoomFor(int number, int actors, int events) {
        List<Dot> dots =
                IntStream.rangeClosed(1, actors)
                        .mapToObj(i -> new Dot(new Actor(i, 1), 1))
                        .toList();
        lone.store(key, Siblings.of(CausalContext.of(dots, List.of()), List.of()));
        options = options.withAttempt(new Attempt(999, number));

        put(strict(1));

        assertThat(fixture.count(Event.CANCELLATION_OMITTED)).isEqualTo(events);
    }

    @Test
    void writeOverACorruptRecordStartsItsRecovery() {
        lone.store(key, siblingsWithCounter(1));
        lone.corrupt(key);

        put(strict(1));

        assertThat(recipientsOf(ReplicaRead.class)).contains(second);
    }

    @Test
    void largeRecordCountsAsMemoryUntilTheLastReply() {
        put(LARGE, strict(2));
        acknowledge(second);
        assertThat(memory.used()).isEqualTo(lone.read(key).siblings().heapBytes());

        acknowledge(third);

        assertThat(memory.used()).isZero();
    }

    @Test
    void shortMemoryEndsAWriteWithHintsAndShedsTheNext() {
        put(LARGE, strict(2));
        memory.forceAcquire(memory.limit());

        acknowledge(second);
        assertThat(hintTargets()).containsExactly(third);
        put(strict(2));

        assertThat(outcomes).endsWith(Failure.Overloaded.OVERLOADED);
    }

    @Test
    void siblingsThatWereReadCountAsMemoryWhileTheWriteIsQueued() {
        Siblings read = siblingsWithCounter(1, LARGE);

        prepare(key, new KeyWrite.Store(SMALL), strict(2)).start(storing(SMALL), read);

        assertThat(memory.used()).isEqualTo(read.heapBytes());
    }

    @Test
    void onlyOtherPrimariesGetADelta() {
        lone.store(key, siblingsWithCounter(1, LARGE));
        put(sloppy(3));
        reject(second);
        assertThat(recipientsOf(ReplicateDelta.class)).containsExactly(second, third);
        assertThat(recipientsOf(Replicate.class)).containsExactly(fallback);

        beginEpoch();

        assertThat(fixture.sentTo(N1, WriteRequest.class)).isEmpty();
    }

    /** Stores a counter with request ids of this many KiB, and starts a further increment. */
    private void incrementLargeMap(int idKibibytes, QuorumSpec quorum) {
        startMapUpdate(
                IntStream.range(0, idKibibytes)
                        .mapToObj(i -> MapEntry.counter("c", i + "x".repeat(1_000), 1))
                        .toList(),
                strict(1));
        lone.settle();
        acknowledge(second);
        acknowledge(third);
        outcomes.clear();
        startMapUpdate(List.of(MapEntry.counter("c", "last", 1)), quorum);
        lone.settle();
    }

    @Test
    void largeMapGoesAsAPatchToPrimariesAndWholeToFallbacks() {
        incrementLargeMap(40, sloppy(2));
        reject(second);

        assertThat(recipientsOf(ReplicatePatch.class)).containsExactly(second, third);
        assertThat(fixture.sentTo(fallback, Replicate.class)).hasSize(1);
    }

    @Test
    void concurrentPatchesShareTheMemoryOfTheirMap() {
        incrementLargeMap(40, strict(2));
        startMapUpdate(List.of(MapEntry.flag("f")), strict(2));
        lone.settle();

        assertThat(memory.used()).isEqualTo(lone.read(key).siblings().heapBytes());
    }

    @Test
    void busyCounterUsesAFallbackOnlyIfWRequiresIt() {
        node.health().put(second, Health.DISK_SLOW);
        node.health().put(third, Health.DISK_SLOW);
        incrementLargeMap(140, sloppy(2));
        reject(second);
        assertThat(fixture.count(Event.HINT_STORED)).isOne();
        assertThat(fixture.sentTo(fallback, Replicate.class)).isEmpty();

        reject(third);
        acknowledge(fallback);

        assertThat(written().receipt().replicas()).contains(new Target(fallback, third));
    }

    @Test
    void busyCounterGoesToAnUnresponsivePrimaryRatherThanAFallback() {
        node.health().put(second, Health.DISK_HUNG);

        incrementLargeMap(140, sloppy(2));

        assertThat(recipientsOf(ReplicatePatch.class)).containsExactly(second, third);
        assertThat(fixture.sentTo(fallback, Replicate.class)).isEmpty();
    }
}
