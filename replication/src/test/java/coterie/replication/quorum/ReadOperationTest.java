package coterie.replication.quorum;

import static coterie.cluster.api.Failure.ReplicaState.DATA_LOST;
import static coterie.cluster.api.Failure.ReplicaState.FAILED;
import static coterie.cluster.api.Failure.ReplicaState.OK;
import static coterie.cluster.api.Failure.ReplicaState.TIMEOUT;
import static coterie.cluster.api.Failure.ReplicaState.UNDECIDED;
import static coterie.cluster.api.Failure.ReplicaState.UNREACHABLE;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.shard.SendWindow;
import coterie.cluster.status.Health;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest.Replicate;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReadOperationTest extends ReadScenario {

    private static final Siblings HUGE =
            siblingsWithCounter(1, new Content("t", new byte[1 << 18]));

    @Test
    void readAsksOnlyRReplicasIfTheyAgree() {
        trace = new RequestTrace();
        lone.store(key, OLD);
        start(strict(2));
        assertThat(outcomes).isEmpty();

        reply(second, OLD);
        assertThat(read().siblings()).isEqualTo(OLD);
        assertNothingAwaitsLateReplies();
        passDeadline();

        assertThat(read().isPartial()).isFalse();
        assertThat(lone.sent(PeerRequest.class)).containsExactly(lastRead(second));
        assertThat(lastRead(second).withHints()).isFalse();
        assertThat(traceSteps()).containsExactly("read n1 ok", "read " + second + " ok");
        assertThat(Stream.of(Event.values()).filter(event -> fixture.count(event) > 0)).isEmpty();
    }

    @Test
    void majorityReadStoresItsResultOnRReplicasBeforeItResponds() {
        trace = new RequestTrace();
        lone.store(key, NEW);
        start(strict(2));

        reply(second, OLD);
        assertThat(outcomes).isEmpty();
        acknowledge(second);
        passDeadline();

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(recipientsOf(Replicate.class)).containsExactly(second);
        assertThat(recipientsOf(ReplicaRead.class)).containsExactly(second);
        assertThat(traceSteps()).endsWith("store " + second + " ok");
        assertThat(fixture.count(Event.READ_WROTE_BACK)).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rejects", "is late", "is unhealthy"})
    void writeBackTurnsToAnotherPrimaryIfTheStaleOne(String fault) {
        lone.store(key, NEW);
        start(strict(2));
        node.health().put(second, fault.equals("is unhealthy") ? Health.DISK_SLOW : Health.HEALTHY);
        reply(second, OLD);

        if (fault.equals("rejects")) {
            reject(second);
        } else if (fault.equals("is late")) {
            fixture.advanceMillis(100);
        }
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
        acknowledge(third);

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(recipientsOf(Replicate.class)).containsExactly(second, second, third);
    }

    @Test
    void writeBackGoesToTheStaleReplicaThatHasReplied() {
        node.health().put(second, Health.DISK_SLOW);
        lone.store(key, NEW);
        start(strict(2));

        reply(third, OLD);

        assertThat(recipientsOf(Replicate.class)).containsExactly(third);
    }

    @Test
    void newEpochAbandonsTheWriteBackAndReadsAgain() {
        lone.store(key, NEW);
        start(strict(2));
        reply(second, OLD);

        beginEpoch();
        reply(second, NEW);
        passDeadline();

        assertThat(read().siblings()).isEqualTo(NEW);
    }

    @Test
    void replicaWithAnUnverifiedReplyIsAskedLastNextTime() {
        start(sloppy(2));
        reply(second, OLD, false);
        reply(third, OLD);

        start(sloppy(2));

        assertThat(recipientsOf(ReplicaRead.class)).containsExactly(second, third, third);
        assertThat(shard.peers().rank(List.of(second, fallback))).endsWith(second);
    }

    @Test
    void readFailsIfItsWriteBackDoes() {
        lone.store(key, NEW);
        start(strict(2));
        reply(second, OLD);

        passDeadline();

        assertThat(statesIn(outcome())).containsExactly(OK, TIMEOUT, TIMEOUT);
    }

    @Test
    void sloppyReadRespondsFirstAndThenRepairs() {
        lone.store(key, NEW);
        start(sloppy(2));

        reply(second, OLD);

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(recipientsOf(Replicate.class)).containsExactly(second);
    }

    @Test
    void readBeforeAWriteNeitherWritesBackNorRepairs() {
        purpose = ReadPurpose.REPLACE;
        lone.store(key, NEW);
        start(strict(2));

        reply(second, OLD);
        passDeadline();

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(lone.sent(Replicate.class)).isEmpty();
    }

    @Test
    void repairIsSkippedWhileTooManyAreInFlight() {
        shard.activeOperations().readRepairLimiter().acquire(SendWindow.MAX_BYTES);
        lone.store(key, NEW);
        start(sloppy(2));

        reply(second, OLD);

        assertThat(lone.sent(Replicate.class)).isEmpty();
    }

    @Test
    void replicaOfOnlyAnEarlierNIsNotRepaired() {
        lone.store(key, NEW);
        start(sloppy(1).with(expectingAllOf(4)));

        reply(second, NEW);
        reply(third, OLD);
        reply(fallback, OLD);

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(recipientsOf(Replicate.class)).containsExactly(third);
    }

    /** Leaves a read that has responded, and still awaits the second primary. */
    private void respondAfterHedge(Siblings local) {
        lone.store(key, local);
        start(sloppy(2));
        lone.settle();
        reply(third, Siblings.NONE);
        assertThat(read().siblings()).isEqualTo(local);
    }

    @Test
    void hedgedReadRepairsAfterItsLateReply() {
        trace = new RequestTrace();
        respondAfterHedge(OLD);
        assertThat(lone.sent(Replicate.class)).isEmpty();

        reply(second, NEW);
        lone.settle();

        assertThat(lone.read(key).siblings()).isEqualTo(NEW);
        assertThat(recipientsOf(Replicate.class)).containsExactly(third);
        assertThat(fixture.count(Event.READ_HEDGED)).isOne();
        assertThat(traceSteps()).contains("hedge n1");
        assertNothingAwaitsLateReplies();
    }

    @Test
    void answeredReadRepairsAtItsDeadlineAndIgnoresANewEpoch() {
        respondAfterHedge(OLD);

        beginEpoch();
        passDeadline();

        assertThat(outcomes).hasSize(1);
        assertThat(recipientsOf(ReplicaRead.class)).containsExactly(second, third);
        assertThat(recipientsOf(Replicate.class)).containsExactly(third);
    }

    @Test
    void readThatMayNotWaitForLateRepliesRepairsAtOnce() {
        assertNothingAwaitsLateReplies();

        respondAfterHedge(OLD);

        assertThat(recipientsOf(Replicate.class)).containsExactly(third);
    }

    @Test
    void eachHedgeAsksOneMorePrimaryUntilTheResponse() {
        start(new QuorumSpec(5, new ReplicaCount.Exactly(2), Quorum.Kind.STRICT));
        long delayMillis = shard.peers().hedgeDelayNanos(second) / VirtualTime.MILLI;

        fixture.advanceMillis(2 * delayMillis);
        reply(second, Siblings.NONE);
        passDeadline();

        assertThat(recipientsOf(ReplicaRead.class)).containsExactly(second, third, fallback);
        assertThat(fixture.count(Event.READ_HEDGED)).isEqualTo(2);
    }

    @Test
    void readWithoutRepliesTimesOut() {
        start(strict(2));

        passDeadline();

        assertThat(statesIn(outcome())).containsExactly(OK, TIMEOUT, TIMEOUT);
        assertThat(fixture.count(Event.REQUEST_TIMED_OUT)).isOne();
        assertNothingAwaitsLateReplies();
    }

    @Test
    void readFailsAsSoonAsRIsImpossible() {
        shard.onDisconnected(third);
        start(strict(2));

        reject(second);

        assertThat(statesIn(outcome())).containsExactly(OK, FAILED, UNREACHABLE);
        assertThat(fixture.count(Event.QUORUM_IMPOSSIBLE)).isOne();
    }

    @Test
    void readWaitsForTheNewerRingOfAReplica() {
        start(strict(3));
        Epoch newer = shard.epoch().next();
        lone.reply(
                second, (id, _) -> new PeerReply.Refused(id, newer, PeerReply.Reason.OTHER_EPOCH));
        assertThat(outcomes).isEmpty();

        beginEpoch();
        reply(second, Siblings.NONE);
        reply(third, Siblings.NONE);
        passDeadline();

        assertThat(read().receipt().epoch()).isEqualTo(newer);
        assertThat(fixture.count(Event.REPLANNED)).isOne();
    }

    @Test
    void sloppyReadAsksAFallbackForItsHintsOnceAPrimaryIsSlow() {
        start(sloppy(3));
        reply(second, Siblings.NONE);

        fixture.advanceMillis(FALLBACK_MILLIS);
        reply(fallback, NEW);

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(lastRead(fallback).withHints()).isTrue();
        assertThat(fixture.count(Event.READ_FELL_BACK)).isOne();
    }

    @Test
    void readNoticesWithoutAMessageThatAnAwaitedNodeIsUnresponsive() {
        timeoutMillis = 1_200;
        start(strict(1).with(expectingAllOf(2)));
        fixture.advanceMillis(399);
        node.health().put(second, Health.DISK_HUNG);
        assertThat(outcomes).isEmpty();

        fixture.advanceMillis(1);

        assertThat(read().isPartial()).isTrue();
    }

    @Test
    void readKeepsPollingForAFallback() {
        List.of(fallback, nextFallback, lastFallback).forEach(shard::onDisconnected);
        start(sloppy(2));
        fixture.advanceMillis(FALLBACK_MILLIS);
        shard.onConnected(fallback);

        fixture.advanceMillis(FALLBACK_MILLIS);

        assertThat(recipientsOf(ReplicaRead.class)).containsExactly(second, third, fallback);
    }

    @ParameterizedTest
    @CsvSource({"RETURN, 1", "REPLACE, 0"})
    void onlyAReadThatMayWriteBackGivesUpExpectedQuorumsAtHalfTime(ReadPurpose why, int responses) {
        purpose = why;
        timeoutMillis = 600;
        start(strict(1).with(expectingAllOf(2)));

        fixture.advanceMillis(300);

        assertThat(outcomes).hasSize(responses);
    }

    @ParameterizedTest
    @CsvSource({"RETURN, 2, true", "RETURN, 1, false", "FIND_ALL, 1, true", "REPLACE, 2, false"})
    void missingExpectedQuorumFailsOnlyAReadThatGuaranteesOverlap(
            ReadPurpose why, int r, boolean fails) {
        purpose = why;
        shard.onDisconnected(third);
        start(strict(r).with(expectingAllOf(3)));

        reply(second, Siblings.NONE);

        if (fails) {
            assertThat(statesIn(outcome())).containsExactly(OK, OK, UNREACHABLE);
        } else {
            assertThat(read().isPartial()).isTrue();
            assertThat(read().lacksOnlyMajority()).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "STRICT, 2, second, true",
        "STRICT, 3, second, false",
        "STRICT, 1, nobody, false",
        "SLOPPY, 3, fallback, false",
        "STRICT, 2, all, false"
    })
    void partialReadBeforeAWriteSaysWhetherItHasOverlappedW(
            Quorum.Kind kind, int r, String replying, boolean hasOverlapped) {
        purpose = ReadPurpose.REPLACE;
        overlapsWrites = true;
        start(new QuorumSpec(3, new ReplicaCount.Exactly(r), kind).with(expectingAllOf(3)));

        if (!replying.equals("nobody")) {
            reply(second, OLD);
        }
        if (replying.equals("all")) {
            reply(third, OLD);
        } else if (replying.equals("fallback")) {
            reject(third);
            reply(fallback, OLD);
        }
        passDeadline();

        assertThat(read().isPartial()).isEqualTo(!replying.equals("all"));
        assertThat(read().lacksOnlyMajority()).isEqualTo(hasOverlapped);
    }

    @ParameterizedTest
    @CsvSource({"FIND_ALL, false", "REPLACE, true"})
    void unverifiedRepliesOfAllPrimariesFindEveryValue(ReadPurpose why, boolean isPartial) {
        purpose = why;
        start(strict(2));

        reply(second, OLD, false);
        reply(third, NEW, false);

        assertThat(read().isPartial()).isEqualTo(isPartial);
        assertThat(fixture.count(Event.REPLICA_UNVERIFIED)).isEqualTo(2);
    }

    @Test
    void readThatMustFindEveryValueFailsWithoutItsQuorum() {
        purpose = ReadPurpose.FIND_ALL;
        start(strict(2));

        reject(second);
        reply(third, NEW, false);

        assertThat(outcome()).isInstanceOf(Failure.QuorumNotMet.class);
    }

    @ParameterizedTest
    @CsvSource({
        "STRICT, RETURN, false, not ready",
        "STRICT, FIND_ALL, false, not ready",
        "STRICT, REPLACE, false, partial",
        "SLOPPY, RETURN, true, partial",
        "SLOPPY, RETURN, false, complete"
    })
    void memberThatMissedARingChangeMayHoldAWrite(
            Quorum.Kind kind, ReadPurpose why, boolean expectsMore, String result) {
        leaveThirdBehind();
        purpose = why;
        overlapsWrites = true;
        QuorumSpec quorum = new QuorumSpec(3, ReplicaCount.Symbolic.QUORUM, kind);

        start(expectsMore ? quorum.with(expectingAllOf(2)) : quorum);

        if (result.equals("not ready")) {
            assertThat(outcome()).isInstanceOf(Failure.NotReady.class);
        } else {
            reply(second, Siblings.NONE);
            assertThat(read().isPartial()).isEqualTo(result.equals("partial"));
            assertThat(read().lacksOnlyMajority()).isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"STRICT", "SLOPPY"})
    void onlyARequestForASloppyReadOutlastsTheLease(Quorum.Kind kind) {
        requestedKind = kind;
        start(strict(2));
        node.hasLease().set(false);

        reply(second, Siblings.NONE);

        boolean isStrict = kind == Quorum.Kind.STRICT;
        assertThat(outcome())
                .isInstanceOf(isStrict ? Failure.NoLease.class : ReadOutcome.Read.class);
        assertThat(fixture.count(Event.LEASE_MISSING)).isEqualTo(isStrict ? 1 : 0);
    }

    @Test
    void agreedValueIsWrittenBackToTheNextRingButAnAbsentKeyIsNot() {
        adopt(afterJoinBegins(new NodeId("joiner")));
        start(strict(2));
        reply(second, Siblings.NONE);
        assertThat(fixture.count(Event.READ_WROTE_BACK)).isZero();

        lone.store(key, NEW);
        start(strict(2));
        reply(second, NEW);

        assertThat(fixture.count(Event.READ_WROTE_BACK)).isOne();
    }

    @Test
    void readOfOneReplicaIsNotWrittenBackWhileAnotherNodeJoins() {
        lone.store(key, NEW);
        adopt(afterJoinBegins(new NodeId("joiner")));

        start(strict(1));

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(fixture.count(Event.READ_WROTE_BACK)).isZero();
    }

    @Test
    void readAsksFurtherPrimariesForTheClientsContext() {
        minContext = NEW.context();
        start(sloppy(1));

        reply(second, NEW);

        assertThat(read().siblings()).isEqualTo(NEW);
        assertThat(fixture.count(Event.READ_WAITED_FOR_CONTEXT)).isOne();
    }

    @Test
    void divergedReplyAndAnUnrequestedDigestCountAsFailures() {
        fixture.holdEngineCalls("read");
        lone.store(key, OLD);
        start(strict(2));
        lone.reply(second, (id, _) -> newReply(id, OLD, true).asDigestMatch());
        fixture.releaseEngineCalls();

        reply(third, siblingsWithCounter(1, LARGE));

        assertThat(statesIn(outcome())).containsExactly(OK, FAILED, FAILED);
        assertThat(fixture.count(Event.REPLICAS_DIVERGED)).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lossIsCertainOnlyOnceEveryPrimaryHasReplied(boolean isThirdSilent) {
        start(strict(2));
        ReplicatedRecord none = new ReplicatedRecord(Siblings.NONE, 0);

        lone.reply(second, (id, epoch) -> new ReadReply(id, epoch, none, true, false, true, false));
        if (!isThirdSilent) {
            lone.reply(
                    third, (id, epoch) -> new ReadReply(id, epoch, none, true, false, false, true));
        }
        passDeadline();

        assertThat(statesIn(outcome()))
                .isEqualTo(
                        isThirdSilent
                                ? List.of(OK, UNDECIDED, TIMEOUT)
                                : List.of(OK, DATA_LOST, UNDECIDED));
    }

    @Test
    void lossOfOneCopyIsNotReportedIfAnotherHasAValue() {
        lone.store(key, OLD);
        start(strict(3));
        ReplicatedRecord none = new ReplicatedRecord(Siblings.NONE, 0);

        lone.reply(second, (id, epoch) -> new ReadReply(id, epoch, none, true, false, true, false));
        reject(third);

        assertThat(statesIn(outcome())).containsExactly(OK, OK, FAILED);
    }

    @Test
    void localReplyAfterTheEndIsIgnored() {
        fixture.holdEngineCalls("read");
        lone.store(key, OLD);
        start(strict(1));

        beginEpoch();
        fixture.releaseEngineCalls();

        assertThat(read().siblings()).isEqualTo(OLD);
    }

    @Test
    void mergedRepliesCountAsMemoryUntilTheEnd() {
        start(strict(3));
        reply(second, HUGE);
        assertThat(memory.used()).isEqualTo(HUGE.heapBytes());

        passDeadline();

        assertThat(memory.used()).isZero();
    }

    @Test
    void largeRecordIsShedWhenMemoryIsFullAndNextTimeBeforeItIsRead() {
        lone.store(key, HUGE);
        memory.forceAcquire(memory.limit());
        start(strict(2));
        fixture.holdEngineCalls("read");

        start(strict(2));
        passDeadline();

        assertThat(outcomes)
                .containsExactly(Failure.Overloaded.OVERLOADED, Failure.Overloaded.OVERLOADED);
        assertThat(fixture.count(Event.REQUEST_SHED)).isEqualTo(2);
        assertThat(lone.sent(PeerRequest.class)).isEmpty();
    }

    @Test
    void admittedReadIsNotShedByALaterReply() {
        start(strict(3));
        memory.forceAcquire(memory.limit());

        reply(second, HUGE);

        assertThat(outcomes).isEmpty();
    }

    @Test
    void selectionIsNotMistakenForTheWholeRecord() {
        purpose = ReadPurpose.REPLACE;
        shard.recordMemory().onRead(key, HUGE.heapBytes());
        fixture.holdEngineCalls("read");

        newOperation(strict(2)).selecting(EntrySelection.ONLY_MARKERS).start();
        assertThat(memory.used()).isZero();
        reply(second, siblingsWithCounter(1, LARGE));
        lone.settle();

        assertThat(lastRead(third).selection()).isEqualTo(EntrySelection.ONLY_MARKERS);
        assertThat(lastRead(third).knownDigest()).isNull();
        assertThat(shard.recordMemory().expectedBytes(key)).isEqualTo(HUGE.heapBytes());
    }
}
